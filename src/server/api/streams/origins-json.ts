/**
 * Owns `mirror` and `sources` in STREAM.INFO: for each origin its lag, the time since its last message, and its last
 * error.
 */
import { writeMembers } from '../../../base/config/member.ts';
import { SOURCE } from '../../../base/config/stream-members.ts';
import { msToNanos } from '../../../base/time/go-duration.ts';
import type { OriginInfo } from '../../../sourcing/index.ts';
import type { ApiStream } from '../backend.ts';

const NEVER_ACTIVE = -1;

/** Returns `mirror` or `sources`. Only the leader knows them. */
export function originsJson({ stream, origins }: ApiStream): object {
  const infos = origins();
  if (infos.length === 0) return {};
  return stream.config.mirror === undefined ? { sources: infos.map(originJson) } : { mirror: originJson(infos[0]!) };
}

function originJson({ source, lag, activeMs, seq, error }: OriginInfo): object {
  const { name, external, filter_subject, subject_transforms } = writeMembers(SOURCE, source);
  return {
    name,
    external,
    lag,
    seq: seq || undefined,
    active: activeMs === undefined ? NEVER_ACTIVE : msToNanos(activeMs),
    error: error && { code: error.code, err_code: error.errCode, description: error.description },
    filter_subject,
    subject_transforms,
  };
}
