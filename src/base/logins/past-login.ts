/**
 * Types for a stored login: who a client was, without any secret. With it, any node can look up the user's permissions
 * after the connection has ended, for example to publish an MQTT will.
 */
import type { Claims } from './nats-jwt.ts';

/** The claims with which a user got in, without their signature. */
export interface Grant {
  readonly claims: Claims;
  readonly host: string;
  /** Time of day at which they were found valid. */
  readonly atMs: number;
}

interface Rules {
  readonly allow: readonly string[] | undefined;
  readonly deny: readonly string[];
}

/** The server or cluster that has admitted a user, and the permissions that it gave. Undefined: they had no limit. */
export interface SiteLogin {
  readonly name: string;
  readonly publish?: Rules | undefined;
  readonly subscribe?: Rules | undefined;
  readonly mayAnswer?: true | undefined;
}

export interface PastLogin {
  readonly user: string;
  /** Undefined: version 0.2 has stored the login, with nothing but its name. */
  readonly connectionType?: string | undefined;
  /** Undefined: the user is in the configuration. */
  readonly grant?: Grant | undefined;
  /** Undefined: the server had no leaf links, or an earlier version. */
  readonly site?: SiteLogin | undefined;
}
