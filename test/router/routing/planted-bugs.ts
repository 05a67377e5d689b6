/** Artificial routing bugs, which the random topologies must find. They change the router in this process. */
import { ServiceImports } from '../../../src/router/imports/service-imports.ts';
import { LeafPeer } from '../../../src/router/leaf-peer.ts';
import { RoutedFrameReader } from '../../../src/router/nodes/routed-frame.ts';
import { REACH_FROM } from '../../../src/router/reach.ts';
import { RECEIVERS } from '../../../src/router/subscription.ts';

interface PlantedBug {
  readonly what: string;
  /** Returns a function that removes the bug. */
  readonly plant: () => () => void;
}

export const PLANTED_BUGS: readonly PlantedBug[] = [
  {
    what: 'a stream gets nothing through an import',
    plant: () => replace(RECEIVERS.stream, 'imports', false),
  },
  {
    what: 'mappings do not apply to messages from a spoke',
    plant: () => replace(REACH_FROM.spoke, 'mapped', 'never'),
  },
  {
    what: 'every node in a cluster of spokes handles a message from the hub',
    plant: () => replace(REACH_FROM.hubOfOtherNode, 'handlers', true),
  },
  {
    what: 'a node serves queue groups for which it was not chosen',
    plant: () => replace(RoutedFrameReader.prototype, 'names', () => true),
  },
  {
    what: 'a link passes denied subjects to wildcard subscribers',
    plant: () => replace(LeafPeer.prototype, 'mayLeave', () => true),
  },
  {
    what: 'a stream sends its PubAck on the subject that an exporter has named',
    plant: () => replace(ServiceImports.prototype, 'leadAnswerBack', () => true),
  },
];

function replace<T extends object>(object: T, key: keyof T, value: unknown): () => void {
  const before = object[key];
  Reflect.set(object, key, value);
  return () => Reflect.set(object, key, before);
}
