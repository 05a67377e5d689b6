/** The fields of the JetStream API by which edit-effects.ts decides. The console's page is compiled against them too. */

export type Metadata = Readonly<Record<string, string>>;
export type Limit = 'max_msgs' | 'max_bytes' | 'max_age' | 'max_msgs_per_subject';

export type KeepingRules = Readonly<
  Partial<Record<Limit, number> & { retention: string; discard: string; allow_msg_ttl: boolean; metadata: Metadata }>
>;

export interface StreamFacts {
  readonly config: KeepingRules & { readonly name: string };
  readonly state: Readonly<{ messages: number; bytes: number; first_seq: number; first_ts: string }>;
  readonly millrace?: { readonly removing?: boolean };
}

export type ConsumerRules = Readonly<
  Partial<Record<'max_deliver' | 'inactive_threshold', number> & { sourcing: boolean; metadata: Metadata }>
> & { readonly filter_subject?: unknown; readonly filter_subjects?: unknown };

export interface ConsumerFacts {
  readonly name: string;
  readonly config: ConsumerRules;
  readonly ack_floor: { readonly stream_seq: number };
  readonly num_redelivered: number;
  readonly millrace?: { readonly num_dead?: number };
}
