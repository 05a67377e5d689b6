/**
 * Handles ACCOUNT.PURGE, by which the operator removes all streams of an account, whether the account exists or not.
 */
import { streamFailed } from '../base/api/api-errors.ts';
import { auditStream } from './audit.ts';
import { failure, success } from './call.ts';
import type { Endpoint } from './call.ts';
import { deletionRefusal } from './streams/stream-delete.ts';

export const ACCOUNT_PURGE: Endpoint = {
  subject: 'ACCOUNT.PURGE.*',
  responseType: 'account_purge_response',
  answeredBy: 'metaLeader',
  systemOnly: true,
  async handle({ backend, request, args, locks }) {
    const account = args[0]!;
    if (/[\\/]/.test(account)) return failure(streamFailed('account name can not contain path separators'));
    await backend.cluster.meta.writer.barrier();
    const refusals = await Promise.all(
      backend.catalogue.streams(account).map((each) => deletionRefusal(backend, each)),
    );
    const refusal = refusals.find((error) => error !== undefined);
    if (refusal !== undefined) return failure(refusal);
    await locks.run(account, async () => {
      for (const { name } of backend.catalogue.streams(account)) {
        const { kind } = await backend.cluster.meta.writer.change({ kind: 'deleteStream', account, name });
        if (kind !== 'applied') continue;
        auditStream({ backend, request, account, args: [name] }, 'deleted');
        backend.advisories.streamAction(account, name, 'delete');
      }
    });
    return success({ initiated: true });
  },
};
