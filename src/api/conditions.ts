/** Checks the conditions of a call about a stream (base/api/call-conditions.ts). */
import { RESTORE_NAME_IN_USE, STREAM_NOT_FOUND, type ApiError } from '../base/api/api-errors.ts';
import { IF_CREATED_HEADER, IF_MIRROR_HEADER } from '../base/api/call-conditions.ts';
import { headerValue } from '../base/headers/header-block.ts';
import { parseTimeUs } from '../base/time/go-time.ts';
import type { StreamAssignment } from '../cluster/index.ts';
import type { Call } from './call.ts';

/**
 * Returns the error if a condition doesn't hold for the catalogue's present `assignment`. A stream's leader learns of a
 * change from its catalogue, so whatever it proposes right after this check comes before that change in its log.
 */
export function unmetCondition({ request }: Call, assignment: StreamAssignment | undefined): ApiError | undefined {
  if (request.headers.length === 0) return undefined;
  const created = headerValue(request.headers, IF_CREATED_HEADER);
  if (created !== undefined && parseTimeUs(created) !== assignment?.createdUs) return STREAM_NOT_FOUND;
  const needsMirror = headerValue(request.headers, IF_MIRROR_HEADER) !== undefined;
  return needsMirror && assignment?.config.mirror === undefined ? RESTORE_NAME_IN_USE : undefined;
}
