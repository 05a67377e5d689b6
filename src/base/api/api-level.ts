/** The level of the JetStream API that this server supports, and the check of requests that need a certain level. */

export const API_LEVEL = 5;

/** True if this server supports the level in `Nats-Required-Api-Level`. An empty value requires none. */
export function isSupportedLevel(level: string): boolean {
  return level === '' || (/^[+-]?[0-9]{1,18}$/.test(level) && Number(level) <= API_LEVEL);
}
