/** Describes the client behind an API call, for the log of the node that carries the call out. */

export interface Caller {
  /** Empty without logins. */
  readonly user: string;
  /** The user's own account. It differs from the call's if that has crossed an import. */
  readonly account: string;
  readonly host: string;
  /** The name that the client has given its connection. */
  readonly name: string;
  /** The node that the client is connected to, and its number there; 0 for a user of the console. */
  readonly node: string;
  readonly connectionId: number;
  /** True if a part of the server has made the call, such as the MQTT broker. */
  readonly isServer: boolean;
}
