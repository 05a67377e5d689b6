/** Makes a connection wait for the decision about its login, which may need bcrypt, a resolver or a callout service. */
import type { PendingSlot } from '../../base/logins/pending-connections.ts';
import type { AuthenticationAttempt, AuthenticationOutcome, Authenticator } from './connection-auth.ts';

export interface Applicant {
  readonly pendingSlot: PendingSlot | undefined;
  close(reason: 'Authentication Timeout'): void;
}

/**
 * Calls `settle` once. If that was not possible at once, it returns a function that withdraws the login. The client
 * keeps its slot in `PendingConnections` meanwhile, even if it disconnects, because its input still waits.
 */
export function logIn(
  applicant: Applicant,
  { authenticator, attempt }: { readonly authenticator: Authenticator; readonly attempt: AuthenticationAttempt },
  settle: (outcome: AuthenticationOutcome) => void,
): (() => void) | undefined {
  const login: { isOver: boolean; endHold?: (() => void) | undefined } = { isOver: false };
  const end = (): void => {
    login.isOver = true;
    login.endHold?.();
  };
  const withdraw = authenticator.authenticate(attempt, (outcome) => {
    if (login.isOver) return;
    end();
    settle(outcome);
  });
  if (login.isOver) return undefined;
  login.endHold = applicant.pendingSlot?.hold(() => {
    applicant.close('Authentication Timeout');
  });
  return () => {
    end();
    withdraw?.();
  };
}
