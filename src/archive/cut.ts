/**
 * Describes the *cut* of a backup: the moment at which the backup equals its stream. An archive is read while the
 * stream changes, so a server that is asked for the cut sends it after the archive, in chunks that a header marks.
 */

/** Its value says what a chunk belongs to: `cut` for the document, `live` for the live sequences (base/bytes/sequence-runs.ts). */
export const CONTENT_HEADER = 'Millrace-Content';

/** `Config` and `State` are as in the API. */
export interface CutDocument<Config, State> {
  readonly identity: string;
  readonly config: Config;
  readonly state: State;
  /** For the state in the archive of a restore. */
  readonly lineage: object;
  /** Differs between two cuts if a redrive has stored a job in between. Since version 0.11. */
  readonly redrives?: string;
  /** By name, the consumers with `millrace.results`, if those in the archive are older than the cut. Since version 0.13. */
  readonly consumers?: Readonly<Record<string, object>>;
  /** False if messages of this state were removed before they were read. An increment always has them all. */
  readonly exact: boolean;
}
