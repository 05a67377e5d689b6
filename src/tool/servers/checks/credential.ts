/** The command `server check credential`, which checks when the credentials in a file expire. */
import { readFile } from 'node:fs/promises';
import { decodeText } from '../../../base/text/text-encoding.ts';
import { ToolError } from '../../failure.ts';
import { argument, duration, optional, text, toggle } from '../../parameters/index.ts';
import { formatAge, formatTime } from '../../units.ts';
import { checkCommand } from './check-command.ts';
import { chosenName } from './chosen-name.ts';

const JWT = /-----BEGIN NATS USER JWT-----\s+(\S+)/;

export const CREDENTIAL = checkCommand({
  check: 'credential',
  summary: 'Check how long the credentials in a file are valid',
  parameters: {
    file: optional(argument('FILE', 'File with the credentials')),
    credential: text('The same', { placeholder: 'FILE' }),
    validityWarn: duration('Warning if they expire within this time'),
    validityCritical: duration('Critical if they expire within this time'),
    requireExpiry: toggle('Critical if they never expire (default: on)'),
  },
  examples: ['server check credential ./prod.creds --validity-warn 14d --validity-critical 2d'],
  item: (input) => chosenName(input.file, input.credential, 'FILE'),
  look: async (input, findings) => {
    const token = JWT.exec(decodeText(await readFile(findings.item)))?.[1];
    if (token === undefined) throw new ToolError('the file holds no credentials');
    const expiresMs = expiryOf(token);
    if (expiresMs === undefined) {
      (input.requireExpiry === false ? findings.oks : findings.criticals).push('never expires');
      return;
    }
    const leftMs = expiresMs - Date.now();
    if (leftMs <= 0) {
      findings.criticals.push(`expired on ${formatTime(new Date(expiresMs))}`);
      return;
    }
    const seconds = (bound: number | undefined): number | undefined => (bound === undefined ? undefined : bound / 1000);
    const bounds = { warning: seconds(input.validityWarn), critical: seconds(input.validityCritical) };
    findings.atLeast(
      { name: 'validity', help: 'Seconds until it expires', value: leftMs / 1000, unit: 's', ...bounds },
      () => `expires in ${formatAge(leftMs)}`,
    );
  },
});

/** Time of expiry in milliseconds; undefined: never. The signature is not checked. @throws {ToolError} */
function expiryOf(token: string): number | undefined {
  try {
    const claims = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()) as { exp?: number };
    return claims.exp === undefined || claims.exp === 0 ? undefined : claims.exp * 1000;
  } catch (error) {
    throw new ToolError('the file holds damaged credentials', { cause: error });
  }
}
