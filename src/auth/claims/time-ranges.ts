/**
 * Checks the times of day at which a user's claims allow it to be connected.
 *
 * Differs from the reference server, which refuses the user after midnight even if a range spans midnight.
 */
import { type JsonObject, objectsIn, textIn } from '../../base/text/json-fields.ts';

const DAY_SECONDS = 86_400;

/**
 * Returns for how many more seconds the claims let the user be connected. 0: not now. Infinity: the claims name no
 * times.
 */
export function allowedSeconds(claims: JsonObject, now: Date): number {
  const ranges = objectsIn(claims, 'times');
  if (ranges.length === 0) return Number.POSITIVE_INFINITY;
  const at = secondOfDay(now, textIn(claims, 'times_location') || textIn(claims, 'locale'));
  if (at === undefined) return 0;
  const left = ranges.map((range) => {
    const [start, end] = [seconds(textIn(range, 'start')), seconds(textIn(range, 'end'))];
    if (start === undefined || end === undefined) return 0;
    const length = end > start ? end - start : end - start + DAY_SECONDS;
    return Math.max(0, length - ((at - start + DAY_SECONDS) % DAY_SECONDS));
  });
  return Math.max(...left);
}

function seconds(written: string): number | undefined {
  const [, hours, minutes, rest] = /^([01]?\d|2[0-3]):([0-5]\d):([0-5]\d)$/.exec(written) ?? [];
  return hours === undefined ? undefined : Number(hours) * 3600 + Number(minutes) * 60 + Number(rest);
}

/**
 * Returns the second of the day in a time zone. An empty `location` is the server's own. Undefined: the zone is
 * unknown.
 */
function secondOfDay(now: Date, location: string): number | undefined {
  const zoneOption = location === '' ? {} : { timeZone: location };
  try {
    const written = new Intl.DateTimeFormat('en-GB', { ...zoneOption, timeStyle: 'medium', hourCycle: 'h23' }).format(
      now,
    );
    return seconds(written);
  } catch {
    return undefined; // RangeError: the time zone is unknown.
  }
}
