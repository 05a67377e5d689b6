/** A workload that adds to counters, and sums them up in a second stream. Each acknowledged addition counts once. */
import { api, ATTEMPT_MS, outcomeOf } from '../clients/jetstream.ts';
import type { Stage, Workload } from '../stage.ts';

const SUBJECTS = ['count.a', 'count.b', 'count.c'];
/** Too large for a double to hold the sums exactly. */
const HUGE = 10n ** 20n;
const RETRY_MS = 200;

export const counters: Workload = async (stage) => {
  const { world, random, history } = stage;
  await stage.addStream('COUNT', {
    subjects: ['count.*'],
    allow_msg_counter: true,
    max_msgs_per_subject: random.pick([-1, 1]),
  });
  const sources = [{ name: 'COUNT', subject_transforms: [{ src: 'count.*', dest: 'total' }] }];
  await stage.addStream('TOTAL', { sources, allow_msg_counter: true });
  const sums = new Map(SUBJECTS.map((subject) => [subject, 0n]));
  let additions = 0;

  const adders = [stage.client('adder'), stage.client('adder')].map((client) => {
    const add = async (): Promise<void> => {
      const [subject, amount] = [random.pick(SUBJECTS), random.chance(0.05) ? HUGE : BigInt(random.integer(1, 100))];
      const headers = { 'Nats-Incr': `+${amount}`, 'Nats-Msg-Id': `addition${++additions}` };
      const least = sums.get(subject)! + amount;
      for (let isFirst = true; ; isFirst = false) {
        const outcome = outcomeOf<{ val?: string }>(
          await client.request(subject, '', { headers, timeoutMs: ATTEMPT_MS }),
        );
        if (outcome.kind === 'refused' && isFirst) return;
        if (outcome.kind === 'done') {
          const { val = least } = outcome.value;
          history.check(
            BigInt(val) >= least,
            () => `${subject} is ${val} after an addition, and was to reach ${least}`,
          );
          sums.set(subject, sums.get(subject)! + amount);
          history.count('additions');
          return;
        }
        await world.sleep(RETRY_MS);
      }
    };
    return stage.repeat(client.name, 500, () => Promise.all(Array.from({ length: random.pick([1, 1, 4]) }, add)));
  });

  return async () => {
    for (const done of adders) await done();
    for (const [subject, sum] of sums) if (sum > 0n) await expectValue(stage, `COUNT ${subject}`, sum);
    const total = [...sums.values()].reduce((a, b) => a + b);
    if (total > 0n) await expectValue(stage, 'TOTAL total', total);
  };
};

/** `counter`: its stream and subject. */
async function expectValue(stage: Stage, counter: string, expected: bigint): Promise<void> {
  const [stream, last_by_subj] = counter.split(' ');
  let value = 0n;
  const hasArrived = async (): Promise<boolean> => {
    const found = await api<{ message: { data: string } }>(stage.operator.admin, `STREAM.MSG.GET.${stream}`, {
      last_by_subj,
    });
    if (found !== undefined) value = BigInt((JSON.parse(atob(found.message.data)) as { val: string }).val);
    return value >= expected;
  };
  await stage.eventually(() => `${counter} is ${expected}, not ${value}`, hasArrived);
  stage.history.check(value === expected, () => `${counter} is ${value}, and the additions make ${expected}`);
}
