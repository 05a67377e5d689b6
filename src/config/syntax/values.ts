/** The values that a configuration file is parsed into. Each one knows its position in the file. */
import type { Position } from '../tables/problems.ts';

export type ConfigValue =
  | { readonly kind: 'string'; readonly value: string; readonly position: Position }
  | { readonly kind: 'integer'; readonly value: number; readonly position: Position }
  | { readonly kind: 'float'; readonly value: number; readonly position: Position }
  | { readonly kind: 'boolean'; readonly value: boolean; readonly position: Position }
  | { readonly kind: 'datetime'; readonly value: Date; readonly position: Position }
  | ConfigArray
  | ConfigMap;

export interface ConfigArray {
  readonly kind: 'array';
  readonly items: readonly ConfigValue[];
  readonly position: Position;
}

/** Entries by their exact key, in the order of their last definition. */
export interface ConfigMap {
  readonly kind: 'map';
  readonly entries: ReadonlyMap<string, ConfigEntry>;
  readonly position: Position;
}

export interface ConfigEntry {
  readonly key: string;
  /** Place of the key. Problems with the value are reported here too, because people look for the option's name. */
  readonly position: Position;
  readonly value: ConfigValue;
  /** True if a `$key` refers to this entry. The entry then defines a variable, so its key need not be an option. */
  usedAsVariable: boolean;
}

const KIND_NAMES: Readonly<Record<ConfigValue['kind'], string>> = {
  string: 'a string',
  integer: 'an integer',
  float: 'a number with a fraction',
  boolean: 'a boolean',
  datetime: 'a date',
  array: 'an array',
  map: 'a map',
};

/** The name of a kind of value, for error messages. */
export function kindName(kind: ConfigValue['kind']): string {
  return KIND_NAMES[kind];
}
