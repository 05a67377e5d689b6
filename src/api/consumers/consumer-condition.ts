/** Checks the condition that a call may set for its change of a consumer. */
import { descriptionToken, IF_DESCRIPTION_HEADER } from '../../base/api/call-conditions.ts';
import { headerValue } from '../../base/headers/header-block.ts';
import type { ConsumerConfig } from '../../consumer/index.ts';
import type { Call } from '../call.ts';

/** `present` undefined: there is no such consumer. */
export function isAsExpected({ request }: Pick<Call, 'request'>, present: ConsumerConfig | undefined): boolean {
  const expected = headerValue(request.headers, IF_DESCRIPTION_HEADER);
  return expected === undefined || expected === descriptionToken(present?.description);
}
