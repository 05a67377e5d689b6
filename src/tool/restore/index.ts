/**
 * Restores the backups of ../backup/. Start with plan.ts, which decides from facts alone what happens to each stream.
 * planner.ts gathers those facts, plan-execution.ts follows the plan, and stream-steps.ts restores one stream. If
 * programs have created that stream again (recreated-streams.ts), merge/ joins its content with the backup.
 */
export { ACCOUNT_RESTORE } from './account-restore.ts';
export { RESTORE } from './stream-restore.ts';
