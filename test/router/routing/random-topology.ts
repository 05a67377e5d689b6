/**
 * Generates a random topology for the routing tester from a seed. Few subjects are used, so that filters, imports and
 * mappings meet often.
 */
import { subjectsCollide } from '../../../src/base/matching/subjects.ts';
import { Random } from '../../sim/random.ts';
import {
  apiOf,
  type Call,
  type Client,
  type Death,
  type Feed,
  FORBIDDEN,
  type Import,
  type Link,
  type Mapping,
  type Place,
  type Probe,
  type Receiver,
  type Renaming,
  type Site,
  type Topology,
  type World,
} from './topology.ts';

const HEADS = ['a', 'a', 'b'];
const LITERAL_TAILS = ['1.1', '1.2', '2.1'];
const TAILS = [...LITERAL_TAILS, '>', '>', '*.*', '1.*', '*.1'];
const PROBES_PER_WORLD = 8;
/** Streams take most of the time of a run. */
const FEED_CHANCE = 0.35;
const STREAM_CHANCE = 0.1;

export function randomTopology(seed: number, sites: readonly Site[]): Topology {
  return new Draft(seed, sites).topology();
}

class Draft {
  readonly #seed: number;
  readonly #random: Random;
  /** The places of each site that is used, by level. */
  readonly #bySite: readonly (readonly Place[])[];
  readonly #places: readonly Place[];
  #receivers = 0;

  constructor(seed: number, sites: readonly Site[]) {
    this.#seed = seed;
    const random = (this.#random = new Random(seed));
    const levels = random.pick([1, 2, 2, 2, 3]);
    const used = random.shuffled(sites).slice(0, random.pick([1, 2, 2, 3, 3, 4]));
    this.#bySite = used.map((site) =>
      times(levels, (level) => ({ name: `T${seed}${site.name}${level}`, site, level })),
    );
    this.#places = this.#bySite.flat();
  }

  topology(): Topology {
    const feed = this.#random.chance(FEED_CHANCE) ? this.#feed() : undefined;
    const { imports: apiImports, calls } = feed === undefined ? { imports: [], calls: [] } : this.#calls(feed);
    const links = this.#links();
    const [imports, mappings] = [this.#imports([]), this.#mappings([])];
    const receivers = this.#addReceivers([], 2 + this.#places.length);
    const others = calls.filter(({ kind }) => kind !== 'mirror' && kind !== 'source');
    const probes = (): Probe[] => [...this.#probes(feed), ...others];
    const start: World = {
      change: 'start',
      imports: [...apiImports, ...imports],
      mappings,
      links,
      receivers,
      probes: probes(),
    };
    const interest: World = {
      ...start,
      change: 'interest',
      receivers: this.#addReceivers(this.#some(receivers), 3),
      probes: [...this.#probes(feed), ...calls],
    };
    const reload: World = {
      ...interest,
      change: 'reload',
      imports: [...apiImports, ...reloaded(imports, this.#imports(this.#some(imports)), ({ source }) => source)],
      mappings: reloaded(mappings, this.#mappings(this.#some(mappings)), ({ place }) => place),
      probes: [...probes(), ...deathsAt(interest.receivers)],
    };
    const drop: World = { ...reload, change: 'links drop', links: this.#some(links), probes: probes() };
    const back: World = {
      ...drop,
      change: 'links return',
      links,
      receivers: this.#addReceivers(this.#some(drop.receivers), 2),
    };
    return { seed: this.#seed, places: this.#places, feed, worlds: [start, interest, reload, drop, back] };
  }

  #feed(): Feed {
    return { name: `F${this.#seed}`, owner: this.#client(), pushesTo: this.#subject(), republishesTo: this.#subject() };
  }

  /** The sites form a tree, and most accounts have a link along it. */
  #links(): Link[] {
    const random = this.#random;
    const denied = (): string | undefined => (random.chance(0.1) ? this.#filter() : undefined);
    return this.#bySite.slice(1).flatMap((spokes, i) => {
      const hubs = this.#bySite[random.below(i + 1)]!;
      return spokes.flatMap((spoke) => {
        if (random.chance(0.15)) return [];
        const hub = hubs[spoke.level]!;
        const count = random.chance(0.2) && !spoke.site.isReference ? 2 : 1;
        const nodes = times(hub.site.nodes, (node) => node);
        const remotes = times(spoke.site.nodes, () => random.shuffled(nodes).slice(0, count));
        return { spoke, hub, remotes, deniedUp: denied(), deniedDown: denied() };
      });
    });
  }

  #imports(kept: readonly Import[]): Import[] {
    const imports = [...kept];
    for (const source of this.#places) {
      for (const kind of ['stream', 'stream', 'service'] as const) {
        const target = this.#neighbour(source, (level) => level > source.level);
        if (target === undefined || this.#random.chance(0.6)) continue;
        const added = { kind, source, target, ...this.#renaming() };
        const isTwin = (each: Import): boolean =>
          each.kind === kind && each.source === source && each.from === added.from;
        if (!imports.some(isTwin)) imports.push(added);
      }
    }
    return imports;
  }

  /** Mappings of an account don't overlap, because the reference server applies those in any order. */
  #mappings(kept: readonly Mapping[]): Mapping[] {
    const mappings = [...kept];
    for (const place of this.#places) {
      const added = { place, ...this.#renaming() };
      const overlaps = mappings.some((each) => each.place === place && subjectsCollide(each.from, added.from));
      if (this.#random.chance(0.15) && !overlaps) mappings.push(added);
    }
    return mappings;
  }

  #addReceivers(kept: readonly Receiver[], count: number): Receiver[] {
    const random = this.#random;
    const receivers = [...kept];
    for (let i = 0; i < count; i++) {
      const [name, client, filter] = [`R${this.#seed}_${++this.#receivers}`, this.#client(), this.#filter()];
      const overlaps = (each: Receiver): boolean =>
        each.kind === 'stream' && each.client.place === client.place && subjectsCollide(each.filter, filter);
      if (random.chance(STREAM_CHANCE) && !receivers.some(overlaps)) {
        const acceptsDeadLetters = this.#receivers % 3 !== 0;
        receivers.push({ name, kind: 'stream', client, filter, queue: undefined, acceptsDeadLetters });
        continue;
      }
      const isRestricted = filter !== FORBIDDEN && random.chance(0.1);
      const queue = random.pick([undefined, undefined, 'q', 'q', 'w']);
      receivers.push({ name, kind: 'subscriber', client: { ...client, isRestricted }, filter, queue });
    }
    return receivers;
  }

  #probes(feed: Feed | undefined): Probe[] {
    const byClients = times<Probe>(PROBES_PER_WORLD, () => ({
      kind: this.#random.pick(['publish', 'request'] as const),
      client: { ...this.#client(), isRestricted: this.#random.chance(0.05) },
      subject: this.#subject(),
    }));
    return feed === undefined ? byClients : [...byClients, { kind: 'push', feed }, { kind: 'republish', feed }];
  }

  /** Clients call the feed by its domain, or through the imports of an account at any site. */
  #calls(feed: Feed): { readonly imports: Import[]; readonly calls: Call[] } {
    const home = feed.owner.place;
    const target = this.#random.pick(this.#places.filter(({ level }) => level === home.level));
    const source = this.#neighbour(target, (level) => level !== home.level);
    const calls = (['api', 'directGet', 'pull', this.#random.pick(['mirror', 'source'] as const)] as const).map(
      (kind) => {
        const isImported = source !== undefined && this.#random.chance(0.5);
        const level = isImported ? source.level : home.level;
        const client = this.#client(this.#places.filter((place) => place.level === level));
        return { kind, feed, client, prefix: isImported ? 'imported' : apiOf(home) };
      },
    );
    if (source === undefined) return { imports: [], calls };
    const acks = `$JS.ACK.${feed.name}.>`;
    const imports: Import[] = [
      { kind: 'service', source, target, from: 'imported.>', to: `${apiOf(home)}.>`, swaps: false },
      { kind: 'service', source, target, from: acks, to: acks, swaps: false },
      { kind: 'stream', source: target, target: source, from: 'copy.>', to: 'copy.>', swaps: false },
    ];
    return { imports, calls };
  }

  /** Returns another account of the same site, if there is one on such a level. */
  #neighbour({ site }: Place, fits: (level: number) => boolean): Place | undefined {
    return this.#random.pick<Place | undefined>(this.#places.filter((each) => each.site === site && fits(each.level)));
  }

  #client(places = this.#places): Client {
    const place = this.#random.pick(places);
    return { place, node: this.#random.below(place.site.nodes), isRestricted: false };
  }

  #renaming(): Renaming {
    const random = this.#random;
    const tail = random.pick(TAILS);
    const [from, to] = [`${random.pick(HEADS)}.${tail}`, `${random.pick(HEADS)}.${tail}`];
    return { from, to, swaps: tail === '*.*' && random.chance(0.5) };
  }

  #subject(): string {
    return `${this.#random.pick(HEADS)}.${this.#random.pick(LITERAL_TAILS)}`;
  }

  #filter(): string {
    return `${this.#random.pick(HEADS)}.${this.#random.pick(TAILS)}`;
  }

  #some<T>(items: readonly T[]): T[] {
    return items.filter(() => this.#random.chance(0.65));
  }
}

/** A dead letter in the account of each stream, and of one subscriber, under a subject that the receiver wants. */
function deathsAt(receivers: readonly Receiver[]): Death[] {
  return receivers
    .filter(({ kind, client }, at) => (kind === 'stream' || at === 0) && !client.place.site.isReference)
    .map(({ client, filter }) => ({
      kind: 'deadLetter',
      client: { ...client, node: 0, isRestricted: false },
      subject: filter.replace('>', '1.2').replaceAll('*', '2'),
    }));
}

/** The reference server is not reloaded: it would keep interest that has ended, and miss that of its links. */
function reloaded<T>(before: readonly T[], after: readonly T[], placeOf: (each: T) => Place): T[] {
  const stays = (each: T): boolean => placeOf(each).site.isReference;
  return [...before.filter(stays), ...after.filter((each) => !stays(each))];
}

export function times<T>(count: number, make: (i: number) => T): T[] {
  return Array.from({ length: count }, (_, i) => make(i));
}
