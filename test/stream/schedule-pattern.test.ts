/** Tests which patterns a schedule may have, and when they fire. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nextFiring, parseSchedule } from '../../src/stream/schedules/schedule-pattern.ts';
import { isKnownZone, zoneOffsetMs } from '../../src/stream/schedules/time-zones.ts';

const us = (text: string): number => Date.parse(text) * 1000;

/** The next `count` times after `since` at which the pattern fires, in UTC. */
function firings(pattern: string, zone: string, since: string, count: number): string[] {
  const parsed = parseSchedule(pattern);
  assert.ok(parsed, pattern);
  const times: string[] = [];
  let sinceUs = us(since);
  while (times.length < count) {
    const next = nextFiring(parsed, zone, { sinceUs, hasFired: times.length > 0, nowUs: sinceUs });
    if (next === undefined) break;
    times.push(new Date(next / 1000).toISOString().replace('.000', ''));
    sinceUs = next;
  }
  return times;
}

test('schedule patterns are accepted or refused as by the reference server', () => {
  const good = [
    ...[
      '@at 2099-01-01T00:00:00Z',
      '@at 2099-01-01T00:00:00.123456789+02:00',
      '@every 1s',
      '@every 1.5s',
      '@every 1h2m',
    ],
    ...['@yearly', '@annually', '@monthly', '@weekly', '@daily', '@midnight', '@hourly', '* * * * * *', '0 0 0 1 1 *'],
    ...['* * * * * 6', '* * * ? * ?', '*/5 * * * * *', '1-5/2 * * * * *', '5/10 * * * * *', '1,2,3 * * * * *'],
    ...['* * * * jan *', '* * * * JAN-Dec *', '* * * * * mon-fri', '* * * * * Sun', '0  0 0 * * *', '1,,2 * * * * *'],
    ...['*-5 * * * * *', '?/5 * * * * *', '01 * * * * *', '+1 * * * * *', '*/100 * * * * *', '1-5,7/2 * * * * *'],
    ...['0 0 0 29 2 *', '0 0 0 31 2 mon'],
  ];
  const bad = [
    ...['@at  2099-01-01T00:00:00Z', '@at 2099-01-01T00:00:00', '@AT 2099-01-01T00:00:00Z', '@at', '@at 1', 'foo', ''],
    ...[
      '@every 999ms',
      '@every  1s',
      '@every',
      '@every 1',
      '@every -1s',
      '@every 1h x',
      '@Daily',
      '@daily ',
      '@minutely',
    ],
    ...['* * * * *', '* * * * * * *', '60 * * * * *', '* 60 * * * *', '* * 24 * * *', '* * * 0 * *', '* * * 32 * *'],
    ...['* * * * 13 *', '* * * * 0 *', '* * * * * 7', '*/0 * * * * *', '5-1 * * * * *', 'a * * * * *', '* * * L * *'],
    ...['1- * * * * *', '-1 * * * * *', ', * * * * *', '1/2/3 * * * * *', '*/5-10 * * * * *', '0 0 0 31 2 *'],
    ...['* * * * january *', '* * * * * sat-sun', '0 0 0 31 4,6 *'],
  ];
  for (const pattern of good) assert.ok(parseSchedule(pattern), pattern);
  for (const pattern of bad) assert.equal(parseSchedule(pattern), undefined, pattern);
});

test('an @every schedule counts from the nearest full second after it was stored', () => {
  assert.deepEqual(firings('@every 1m', 'UTC', '2026-01-01T00:00:00.400Z', 2), [
    '2026-01-01T00:01:00Z',
    '2026-01-01T00:02:00Z',
  ]);
  assert.deepEqual(firings('@every 1m', 'UTC', '2026-01-01T00:00:00.600Z', 1), ['2026-01-01T00:01:01Z']);
  assert.deepEqual(firings('@every 1500ms', 'UTC', '2026-01-01T00:00:00.600Z', 3), [
    '2026-01-01T00:00:02.500Z',
    '2026-01-01T00:00:04Z',
    '2026-01-01T00:00:05.500Z',
  ]);
});

test('if a schedule missed several times, it fires only for the last of them', () => {
  const last = (pattern: string, since: string, now: string): string => {
    const times = { sinceUs: us(since), hasFired: true, nowUs: us(now) };
    return new Date(nextFiring(parseSchedule(pattern)!, 'Europe/Berlin', times)! / 1000).toISOString();
  };
  assert.equal(last('@every 10s', '2026-01-01T00:00:00Z', '2026-01-01T01:00:03.2Z'), '2026-01-01T01:00:00.000Z');
  assert.equal(last('@every 1500ms', '2026-01-01T00:00:00Z', '2026-01-01T00:00:05.9Z'), '2026-01-01T00:00:04.500Z');
  assert.equal(last('0 30 * * * *', '2026-01-01T00:00:00Z', '2026-01-01T01:00:03.2Z'), '2026-01-01T00:30:00.000Z');
  assert.equal(last('* * * * * *', '2024-01-01T00:00:00Z', '2026-01-01T01:00:03.2Z'), '2026-01-01T01:00:03.000Z');
  assert.equal(last('0 0 3 * * *', '2026-01-01T02:00:00Z', '2026-01-09T01:00:00Z'), '2026-01-08T02:00:00.000Z');
  assert.equal(last('0 0 3 1 1 *', '2020-01-01T02:00:00Z', '2026-07-09T01:00:00Z'), '2026-01-01T02:00:00.000Z');
  assert.equal(last('0 0 3 * * *', '2026-01-08T02:00:00Z', '2026-01-09T01:59:59Z'), '2026-01-09T02:00:00.000Z');
});

test('a stored @at schedule whose date does not exist fires on the day that it runs over to', () => {
  assert.deepEqual(parseSchedule('@at 2099-02-31T09:00:00Z'), { kind: 'once', atUs: Date.UTC(2099, 2, 3, 9) * 1000 });
});

test('an @at schedule fires at its time, even if that is long past', () => {
  const pattern = parseSchedule('@at 2020-01-01T01:00:00+01:00')!;
  assert.equal(
    nextFiring(pattern, 'UTC', { sinceUs: us('2026-01-01T00:00:00Z'), hasFired: false, nowUs: 0 }),
    us('2020-01-01T00:00:00Z'),
  );
});

test('a day must match both day of month and day of week, or either if both are restricted', () => {
  assert.deepEqual(firings('0 0 0 13 * fri', 'UTC', '2026-01-01T00:00:00Z', 3), [
    '2026-01-02T00:00:00Z',
    '2026-01-09T00:00:00Z',
    '2026-01-13T00:00:00Z',
  ]);
  assert.deepEqual(firings('0 0 0 29 2 *', 'UTC', '2026-01-01T00:00:00Z', 1), ['2028-02-29T00:00:00Z']);
  assert.deepEqual(firings('@weekly', 'UTC', '2026-01-01T00:00:00Z', 1), ['2026-01-04T00:00:00Z']);
  assert.deepEqual(firings('59 59 23 31 12 *', 'UTC', '2026-01-01T00:00:00Z', 1), ['2026-12-31T23:59:59Z']);
});

test('a fixed time that daylight saving time leaves out fires once, when the clocks change', () => {
  const zone = 'America/New_York';
  const change = '2026-03-08T07:00:00Z';
  for (const since of ['2026-03-07T12:00:00Z', '2026-03-08T06:59:59.9Z']) {
    assert.deepEqual(firings('0 30 2 * * *', zone, since, 2), [change, '2026-03-09T06:30:00Z']);
    assert.deepEqual(firings('0 0,30 2,3 * * *', zone, since, 2), [change, '2026-03-08T07:30:00Z']);
    assert.deepEqual(firings('0 30 3 * * *', zone, since, 1), ['2026-03-08T07:30:00Z']);
    assert.deepEqual(firings('0 30 2 * * mon', zone, since, 1), ['2026-03-09T06:30:00Z']);
  }
  assert.deepEqual(firings('0 30 2 8 3 *', zone, '2025-06-01T00:00:00Z', 1), [change]);
  assert.deepEqual(firings('@daily', 'America/Sao_Paulo', '2018-11-03T12:00:00Z', 2), [
    '2018-11-04T03:00:00Z',
    '2018-11-05T02:00:00Z',
  ]);
});

test('a fixed time in a repeated hour fires only in the first pass', () => {
  const zone = 'America/New_York';
  assert.deepEqual(firings('0 30 1 * * *', zone, '2026-11-01T00:00:00Z', 2), [
    '2026-11-01T05:30:00Z',
    '2026-11-02T06:30:00Z',
  ]);
  assert.deepEqual(firings('0 30 1 * * *', zone, '2026-11-01T06:10:00Z', 1), ['2026-11-02T06:30:00Z']);
  assert.deepEqual(firings('0 0 1,2 * * *', zone, '2026-11-01T00:00:00Z', 2), [
    '2026-11-01T05:00:00Z',
    '2026-11-01T07:00:00Z',
  ]);
  // These clocks are set back by half an hour.
  assert.deepEqual(firings('0 45 1 * * *', 'Australia/Lord_Howe', '2026-04-04T00:00:00Z', 2), [
    '2026-04-04T14:45:00Z',
    '2026-04-05T15:15:00Z',
  ]);
});

test('a pattern without fixed times follows the clock through its changes', () => {
  const zone = 'America/New_York';
  for (const pattern of ['0 30 * * * *', '0 30 0-23 * * *', '0 30 0/1 * * *']) {
    assert.deepEqual(firings(pattern, zone, '2026-03-08T06:30:00Z', 1), ['2026-03-08T07:30:00Z'], pattern);
    assert.deepEqual(firings(pattern, zone, '2026-11-01T05:30:00Z', 1), ['2026-11-01T06:30:00Z'], pattern);
  }
  for (const pattern of ['0 */20 1 * * *', '0 0/20 1 * * *']) {
    assert.deepEqual(firings(pattern, zone, '2026-11-01T05:40:00Z', 1), ['2026-11-01T06:00:00Z'], pattern);
  }
});

test('a schedule that is late while the clocks change fires for the last time that has passed', () => {
  const last = (pattern: string, now: string): number | undefined =>
    nextFiring(parseSchedule(pattern)!, 'Europe/Berlin', {
      sinceUs: us('2027-01-01T00:00:00Z'),
      hasFired: true,
      nowUs: us(now),
    });
  assert.equal(last('0 30 2 * * *', '2027-03-28T01:00:00Z'), us('2027-03-28T01:00:00Z'));
  assert.equal(last('0 30 2 * * *', '2027-03-28T12:00:00Z'), us('2027-03-28T01:00:00Z'));
  assert.equal(last('0 30 2 * * *', '2027-10-31T01:45:00Z'), us('2027-10-31T00:30:00Z'));
  assert.equal(last('0 0 12 * * mon', '2027-03-28T00:59:59.5Z'), us('2027-03-22T11:00:00Z'));
});

test('a schedule uses the offset that its zone has when it fires', () => {
  const zone = 'America/New_York';
  assert.deepEqual(firings('0 0 0 1 7 *', zone, '2026-01-15T00:00:00Z', 2), [
    '2026-07-01T04:00:00Z',
    '2027-07-01T04:00:00Z',
  ]);
  assert.deepEqual(firings('@daily', 'Asia/Kolkata', '2026-01-15T00:00:00Z', 1), ['2026-01-15T18:30:00Z']);
});

test('an offset changes at the exact second, also if that is midnight in UTC', () => {
  for (const [zone, time, before, after] of [
    ['Europe/Berlin', '2027-03-28T01:00:00Z', 60, 120],
    ['Australia/Lord_Howe', '2027-04-03T15:00:00Z', 660, 630],
    ['Europe/Chisinau', '2021-03-28T00:00:00Z', 120, 180],
    ['SystemV/EST5EDT', '2027-10-31T06:00:00Z', -240, -300],
  ] as const) {
    const minutes = [-1, 0].map((ms) => zoneOffsetMs(zone, Date.parse(time) + ms) / 60_000);
    assert.deepEqual(minutes, [before, after], zone);
  }
});

test('time zones must be spelled exactly as in the time zone database', () => {
  for (const zone of ['UTC', 'Europe/Berlin', 'America/Argentina/Buenos_Aires', 'EST', 'Etc/GMT+5', 'GMT']) {
    assert.ok(isKnownZone(zone), zone);
  }
  for (const zone of ['', 'Foo/Bar', 'utc', 'europe/berlin', '+02:00', 'Z', 'Local', 'Europe/']) {
    assert.ok(!isKnownZone(zone), zone);
  }
});
