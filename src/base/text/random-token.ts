/** Makes random names of letters and digits, for reply subjects, advisory ids and flow-control requests. */
import type { Runtime } from '../runtime.ts';

export const ALPHABET = '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz';

/** The default length is that of the reference server's reply subjects. */
export function randomToken(runtime: Pick<Runtime, 'random'>, length = 8): string {
  let token = '';
  for (let count = 0; count < length; count++) token += ALPHABET[Math.floor(runtime.random() * ALPHABET.length)]!;
  return token;
}
