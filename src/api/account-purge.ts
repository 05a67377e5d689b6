/**
 * Handles ACCOUNT.PURGE, by which the operator removes all streams of an account, whether the account exists or not.
 */
import { CALL_OVERDUE, streamFailed } from '../base/api/api-errors.ts';
import { auditStream } from './audit.ts';
import { failure, isOverdue, success } from './call.ts';
import type { Endpoint } from './call.ts';
import { askSilentReplicas, deletionRefusal } from './streams/stream-delete.ts';

export const ACCOUNT_PURGE: Endpoint = {
  subject: 'ACCOUNT.PURGE.*',
  responseType: 'account_purge_response',
  answeredBy: 'metaLeader',
  systemOnly: true,
  async handle({ backend, request, args, locks }) {
    const account = args[0]!;
    if (/[\\/]/.test(account)) return failure(streamFailed('account name can not contain path separators'));
    await backend.cluster.meta.writer.barrier();
    await Promise.all(backend.catalogue.streams(account).map((each) => askSilentReplicas(backend, each)));
    const remove = async ({ name }: { readonly name: string }): Promise<void> => {
      const { kind } = await backend.cluster.meta.writer.change({ kind: 'deleteStream', account, name });
      if (kind !== 'applied') return;
      auditStream({ backend, request, account, args: [name] }, 'deleted');
      backend.advisories.streamAction(account, name, 'delete');
    };
    return locks.run(account, async () => {
      const streams = backend.catalogue.streams(account);
      const refusals = await Promise.all(streams.map((each) => deletionRefusal(backend, each)));
      const refusal = refusals.find((error) => error !== undefined);
      if (refusal !== undefined) return failure(refusal);
      if (isOverdue({ backend, request })) return failure(CALL_OVERDUE);
      // The deletions begin together. One after the other, the last could begin long after the deadline.
      await Promise.all(streams.map(remove));
      return success({ initiated: true });
    });
  },
};
