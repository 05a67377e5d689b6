/** The error for a failed console request: an HTTP status, and a sentence for the user. */
export class ConsoleError extends Error {
  override readonly name = 'ConsoleError';
  readonly status: number;
  /** The `err_code`, if the JetStream API has refused. */
  readonly apiCode: number | undefined;

  constructor(status: number, message: string, apiCode?: number) {
    super(message);
    this.apiCode = apiCode;
    this.status = status;
  }
}

/** A request to the server's API got no answer, so it may or may not have been carried out. */
export class Unanswered extends ConsoleError {
  constructor(message: string) {
    super(503, message);
  }
}

/** Nothing was done, because the user must first read a warning (actions/consent.ts). */
export class ConsentNeeded extends ConsoleError {
  readonly consent: string;

  constructor({ warning, consent }: { readonly warning: string; readonly consent: string }) {
    super(409, warning);
    this.consent = consent;
  }
}
