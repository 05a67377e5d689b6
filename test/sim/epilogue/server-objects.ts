/** Walks over the objects that a server holds in fields and collections. What closures hold, it can't see. */
import { MatchCache } from '../../../src/router/match/match-cache.ts';
import { Socket } from '../machine/network.ts';
import { Process } from '../machine/process.ts';
import { Volume } from '../machine/volume.ts';
import { fieldsOf } from '../probed.ts';
import { VirtualTime } from '../virtual-time.ts';

/** The first ones lead to the other servers. The router's cache drops its stale entries only as new ones come. */
const OUTSIDE = [Process, Socket, Volume, VirtualTime, MatchCache];

/** Returns each object with the place where it was first found: the class that holds it, and the field. */
export function objectsOf(server: object): Map<object, string> {
  const places = new Map<object, string>([[server, 'server']]);
  const add = (part: unknown, place: string): void => {
    if (typeof part === 'object' && part !== null && !ArrayBuffer.isView(part) && !places.has(part))
      places.set(part, place);
  };
  for (const [object, place] of places) {
    if (object instanceof Map) for (const pair of object) for (const part of pair) add(part, place);
    else if (object instanceof Set || Array.isArray(object)) for (const part of object) add(part, place);
    else if (!OUTSIDE.some((kind) => object instanceof kind)) {
      // The bundler puts an underscore before the names of some classes.
      const kind = (object.constructor as { name: string } | undefined)?.name.replace(/^_/, '');
      const owner = kind === 'Object' ? place : kind;
      for (const [name, part] of Object.entries(fieldsOf(object))) add(part, `${owner}.${name}`);
    }
  }
  return places;
}
