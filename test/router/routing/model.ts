/**
 * The specification of routing: who must get a message, how often, under which subject, whether there is a
 * responder, and where the server may publish on a subject that the sender has named. It knows neither nodes nor interest: it follows the message along every link and import, and finds the
 * receivers there.
 */
import { FORBIDDEN, type Mapping, matches, type Place, type Receiver, renamed, type World } from './topology.ts';

/** Ways on which the reference server does something else than this model and Millrace. */
export const DIFFERENCES = {
  everyNode: 'Each node of a cluster of spokes maps or imports a message from the hub, so it arrives several times.',
  hubToHub: 'A message from a hub goes through a stream import to a hub again, if the spoke wants it as well.',
  twoImports: 'A link gets a message once, even if several imports give it different subjects.',
  namedGroups:
    'A message that a link has brought for some queue groups reaches no others through a mapping or a service import.',
  deniedBothWays:
    'A spoke does not send the subjects that it may not receive, if it has a wildcard subscription to them.',
  mappedBack: 'A message that was mapped after a link goes back over that link to queue groups.',
  ownDomain: 'A mirror or source can not name the domain of its own server.',
} as const;

export type Difference = keyof typeof DIFFERENCES;

/** One copy of the message, for exactly one of `takers`, each `receiver subject`. */
export interface Copy {
  readonly takers: readonly string[];
  readonly isOptional: boolean;
}

export interface Expectation {
  /** The subject after the mappings of the sender's account, to which the sender's permissions apply. */
  readonly subject: string;
  readonly copies: readonly Copy[];
  /** How many answers reach the sender if every receiver answers. */
  readonly answers: { readonly least: number; readonly most: number };
  /** `unknown`: another server takes the message, and can't report that it has no receiver. */
  readonly responder: 'yes' | 'no' | 'unknown';
  /** Whether something without a queue group listens to exactly this subject, as a push consumer requires. */
  readonly hasExactInterest: boolean;
  /** Also true for such interest beyond a link that denies the subject, because a wider filter may pass that link. */
  readonly mayHaveExactInterest: boolean;
  /** The accounts in which a server may publish on the reply subject that the sender has named. */
  readonly answeredIn: ReadonlySet<Place>;
  readonly differences: ReadonlySet<Difference>;
}

export interface Sending {
  readonly place: Place;
  readonly subject: string;
  /** Mappings apply to what clients send, not to what the server sends. */
  readonly byClient: boolean;
  /** A consumer's message is routed by `subject`, but receivers see the subject under which it is stored. */
  readonly storedAs?: string;
}

/** How the message has come to a place. */
interface Way {
  /** `lost`: it can't arrive, but the sender may not know that. `maybe`: it depends on the nodes of the clients. */
  readonly fate: 'sure' | 'maybe' | 'lost';
  /** The place at the other end of the link over which it has just come. */
  readonly cameFrom: Place | undefined;
  readonly isFromHub: boolean;
  /** Whether it has passed a link, since it was sent and since `groups` began. */
  readonly isFar: boolean;
  readonly isFarInGroup: boolean;
  /** A stream import leaves the reply subject as it is, so answers stay in the importing account. */
  readonly leadsBack: boolean;
  /** False after a service import, which gives the request a reply subject of its own. */
  readonly hasSendersReply: boolean;
  /**
   * The subject with `?` for each token that no import has narrowed to a literal. Undefined: the sender does not see the
   * filters here as interest in its own subject.
   */
  readonly interest: string | undefined;
  /** Members by queue name. A service import, or a mapping behind a link, makes a new message with new groups. */
  readonly groups: Map<string, Arrival[]>;
}

interface Arrival {
  readonly taker: string;
  readonly way: Way;
}

export function expectation(world: World, sending: Sending): Expectation {
  /** Each list competes for one copy. */
  const rivals: Arrival[][] = [];
  const differences = new Set<Difference>();
  const handledAtReference: Way[] = [];
  const askers = [sending.place];
  const found = { exactInterest: [] as Way['fate'][], farHandler: false };

  /** The message enters an account: from its sender, over a link, or through a service import. */
  function enter(place: Place, subject: string, way: Way, { isMapped = true, isRequest = false } = {}): void {
    const mapping = isMapped ? mappingOf(world, place, subject) : undefined;
    if (mapping === undefined) {
      spread(place, subject, way, isRequest);
    } else if (way.cameFrom === undefined) {
      spread(place, renamed(mapping, subject), way, isRequest);
    } else {
      handle(place, mapping.from, way);
      spread(place, subject, { ...way, fate: 'lost' }, false);
      const hasGroup = ({ client, filter, queue }: Receiver): boolean =>
        queue !== undefined && client.place !== place && matches(filter, renamed(mapping, subject));
      if (place.site.isReference && world.receivers.some(hasGroup)) differences.add('mappedBack');
      spread(place, renamed(mapping, subject), anew(way), false);
    }
  }

  /** The message is in an account, and so in those that import it from there. It passes no second stream import. */
  function spread(place: Place, subject: string, way: Way, isRequest: boolean): void {
    arrive(place, subject, way);
    const imports = world.imports.filter(({ source, from }) => source === place && matches(from, subject));
    for (const each of imports) {
      if (each.kind === 'service') {
        handle(place, each.from, way);
        const request = { ...anew(way), cameFrom: undefined, hasSendersReply: false };
        enter(each.target, renamed(each, subject), request, { isRequest: true });
        continue;
      }
      const fate = isRequest && way.fate === 'sure' ? 'maybe' : way.fate;
      const interest = way.interest === undefined ? undefined : renamed(each, way.interest);
      arrive(each.target, renamed(each, subject), { ...way, fate, interest, cameFrom: undefined, leadsBack: false });
      const isLinked = world.links.some(({ hub, spoke }) => hub === each.target || spoke === each.target);
      const hasTwin = imports.some(
        (other) => other !== each && other.kind === 'stream' && other.target === each.target,
      );
      if (hasTwin && isLinked && place.site.isReference) differences.add('twoImports');
    }
  }

  /** The message reaches the receivers of an account, and its links. It never goes back, nor from a hub to a hub. */
  function arrive(place: Place, subject: string, way: Way): void {
    for (const { name, client, filter, queue } of world.receivers) {
      if (client.place !== place || !matches(filter, subject)) continue;
      const seen = sending.storedAs ?? subject;
      const isDenied = client.isRestricted && seen === FORBIDDEN;
      const arrival: Arrival = { taker: `${name} ${seen}`, way: isDenied ? { ...way, fate: 'lost' } : way };
      if (queue === undefined) noteInterest(filter, way);
      const group = (queue === undefined ? undefined : way.groups.get(queue)) ?? [];
      if (group.push(arrival) === 1) rivals.push(group);
      if (queue !== undefined) way.groups.set(queue, group);
    }
    for (const { hub, spoke, deniedUp, deniedDown } of world.links) {
      const isUp = spoke === place;
      const [to, denied] = isUp ? [hub, deniedUp] : [spoke, deniedDown];
      if ((!isUp && hub !== place) || to === way.cameFrom) continue;
      if (isUp && way.isFromHub) {
        if (place.site.isReference && !way.leadsBack) differences.add('hubToHub');
        continue;
      }
      if (isUp && place.site.isReference && matches(deniedDown ?? '', subject)) differences.add('deniedBothWays');
      const further = { ...way, cameFrom: place, isFromHub: !isUp, isFar: true, isFarInGroup: true };
      // The server at the far end can't tell who has named the subject, and answers over the link as usual.
      if (way.hasSendersReply) askers.push(place);
      const isDenied = denied !== undefined && matches(denied, subject);
      enter(to, subject, isDenied ? { ...further, fate: 'lost' } : further);
    }
  }

  /** A mapping or a service import takes the message. */
  function handle({ site }: Place, filter: string, way: Way): void {
    noteInterest(filter, way);
    if (way.isFar) found.farHandler = true;
    if (way.isFar && site.isReference) handledAtReference.push(way);
    if (way.isFromHub && site.isReference && site.nodes > 1) differences.add('everyNode');
  }

  function noteInterest(filter: string, { interest, fate }: Way): void {
    const isNarrow = (token: string, i: number): boolean => token !== '?' || isLiteral(filter.split('.')[i] ?? '>');
    if (interest?.split('.').every(isNarrow) === true) found.exactInterest.push(fate);
  }

  const interest = sending.subject.replace(/[^.]+/g, '?');
  enter(sending.place, sending.subject, { ...START, interest, groups: new Map() }, { isMapped: sending.byClient });
  for (const { groups } of handledAtReference) {
    if ([...groups.values()].flat().some(({ way }) => way.isFarInGroup)) differences.add('namedGroups');
  }
  const choices = rivals.map(choiceAmong);
  const isAnswered = ({ way }: Arrival): boolean => way.leadsBack;
  const unsure = rivals.length > 0 || found.farHandler ? 'unknown' : 'no';
  const mapping = sending.byClient ? mappingOf(world, sending.place, sending.subject) : undefined;
  return {
    subject: mapping === undefined ? sending.subject : renamed(mapping, sending.subject),
    copies: choices.map(({ able, isOptional }) => ({ takers: able.map(({ taker }) => taker), isOptional })),
    answers: {
      least: choices.filter(({ able, isOptional }) => !isOptional && able.every(isAnswered)).length,
      most: choices.filter(({ able }) => able.some(isAnswered)).length,
    },
    responder: choices.some(({ isOptional }) => !isOptional) ? 'yes' : unsure,
    hasExactInterest: found.exactInterest.some((fate) => fate !== 'lost'),
    mayHaveExactInterest: found.exactInterest.length > 0,
    answeredIn: linkedWith(world, askers),
    differences,
  };
}

/** The places, and those that share their subjects through links. */
export function linkedWith({ links }: World, places: readonly Place[]): Set<Place> {
  const linked = new Set(places);
  for (const place of linked) {
    for (const { hub, spoke } of links) if (hub === place || spoke === place) linked.add(hub).add(spoke);
  }
  return linked;
}

/** A dead letter follows no mapping, import or link. Only a stream of its own account that has opted in gets it. */
export function deadLetterCopies({ receivers }: World, place: Place, subject: string): Copy[] {
  return receivers
    .filter(
      ({ client, filter, acceptsDeadLetters }) =>
        acceptsDeadLetters === true && client.place === place && matches(filter, subject),
    )
    .map(({ name }) => ({ takers: [`${name} ${subject}`], isOptional: false }));
}

const START = {
  fate: 'sure',
  cameFrom: undefined,
  isFromHub: false,
  isFar: false,
  isFarInGroup: false,
  leadsBack: true,
  hasSendersReply: true,
} as const;

function mappingOf({ mappings }: World, place: Place, subject: string): Mapping | undefined {
  return mappings.find((each) => each.place === place && matches(each.from, subject));
}

function anew(way: Way): Way {
  return { ...way, groups: new Map(), isFarInGroup: false, interest: undefined };
}

/** Members at the sender's site come first. The copy may be lost if it can go to a member that does not get it. */
function choiceAmong(arrivals: readonly Arrival[]): { readonly able: Arrival[]; readonly isOptional: boolean } {
  const near = arrivals.filter(({ way }) => !way.isFarInGroup);
  const considered = near.length > 0 && near.every(({ way }) => way.fate === 'sure') ? near : arrivals;
  return {
    able: considered.filter(({ way }) => way.fate !== 'lost'),
    isOptional: considered.some(({ way }) => way.fate !== 'sure'),
  };
}

function isLiteral(filter: string): boolean {
  return !/[*>]/.test(filter);
}

/** Whether the deliveries, each `receiver subject`, are exactly the copies. */
export function areCopies(deliveries: readonly string[], copies: readonly Copy[]): boolean {
  const [first, ...rest] = deliveries;
  if (first === undefined) return copies.every(({ isOptional }) => isOptional);
  const fitting = copies.filter(({ takers }) => takers.includes(first));
  const distinct = new Map(fitting.map((copy) => [JSON.stringify(copy), copy]));
  return [...distinct.values()].some((copy) =>
    areCopies(
      rest,
      copies.filter((other) => other !== copy),
    ),
  );
}
