/** The command `server check kv`, which checks the number of values in a bucket, and that a key exists. */
import { bucketInfo, openBucket } from '../../buckets/bucket.ts';
import { bucketArgument, integer, nonEmpty, optional, text } from '../../parameters/index.ts';
import { formatCountOf } from '../../units.ts';
import { checkCommand } from './check-command.ts';
import { chosenName } from './chosen-name.ts';

export const KV = checkCommand({
  check: 'kv',
  summary: 'Check the number of values in a bucket, and that a key exists',
  details: 'The limits are minimums. If the critical limit is above the warning, they are maximums.',
  parameters: {
    name: optional(bucketArgument('BUCKET', 'Bucket to check')),
    bucket: text('The same', { placeholder: 'BUCKET' }),
    valuesWarn: integer('Warning with fewer values'),
    valuesCritical: integer('Critical with fewer values'),
    key: nonEmpty(text('Critical unless this key has a value', { placeholder: 'KEY' })),
  },
  examples: ['server check kv settings --key theme', 'server check kv settings --values-critical 1'],
  item: (input) => chosenName(input.name, input.bucket, 'BUCKET'),
  look: async (input, findings, context) => {
    const { state } = await bucketInfo(context, findings.item);
    const { valuesWarn: warning, valuesCritical: critical } = input;
    const measure = { name: 'values', help: 'Stored values', value: state.messages, warning, critical };
    const say = (): string => formatCountOf(state.messages, 'value');
    // As in the `nats` tool, the order of the two limits decides whether they are minimums or maximums.
    if (warning !== undefined && critical !== undefined && warning < critical) findings.atMost(measure, say);
    else findings.atLeast(measure, say);
    findings.measures.push({ name: 'bytes', help: 'Stored bytes', value: state.bytes, unit: 'B' });
    if (input.key === undefined) return;
    const entry = await (await openBucket(context, findings.item)).get(input.key);
    if (entry?.operation === 'PUT') findings.oks.push(`key ${input.key} has a value`);
    else findings.criticals.push(`key ${input.key} has no value`);
  },
});
