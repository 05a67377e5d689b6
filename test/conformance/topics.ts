/** Lists all conformance scenarios by their topics. */
import { ARCHIVE_SCENARIOS } from './archive-scenarios.ts';
import { ATOMIC_BATCH_SCENARIOS } from './atomic-batch-scenarios.ts';
import { BUCKET_SCENARIOS } from './bucket-scenarios.ts';
import { CONSUMER_ACK_SCENARIOS } from './consumer-ack-scenarios.ts';
import { CONSUMER_CALL_SCENARIOS } from './consumer-call-scenarios.ts';
import { CONSUMER_CONFIG_SCENARIOS } from './consumer-config-scenarios.ts';
import { CONSUMER_EDGE_SCENARIOS } from './consumer-edge-scenarios.ts';
import { CONSUMER_ONE_SHOT_SCENARIOS } from './consumer-one-shot-scenarios.ts';
import { CONSUMER_PRIORITY_SCENARIOS } from './consumer-priority-scenarios.ts';
import { CONSUMER_PULL_SCENARIOS } from './consumer-pull-scenarios.ts';
import { CONSUMER_PUSH_SCENARIOS } from './consumer-push-scenarios.ts';
import { CONSUMER_RETENTION_SCENARIOS } from './consumer-retention-scenarios.ts';
import { CONSUMER_SCENARIOS } from './consumer-scenarios.ts';
import { CONSUMER_SOURCING_SCENARIOS } from './consumer-sourcing-scenarios.ts';
import { COUNTER_SCENARIOS } from './counter-scenarios.ts';
import { COUNTER_SOURCE_SCENARIOS } from './counter-source-scenarios.ts';
import { DIFFERENCES } from './differences.ts';
import { DIRECT_GET_SCENARIOS } from './direct-get-scenarios.ts';
import { FAST_BATCH_SCENARIOS } from './fast-batch-scenarios.ts';
import { KEY_VALUE_SCENARIOS } from './key-value-scenarios.ts';
import { MEMBERSHIP_SCENARIOS } from './membership-scenarios.ts';
import { MESSAGE_SCENARIOS } from './message-scenarios.ts';
import { MIRROR_DIRECT_SCENARIOS } from './mirror-direct-scenarios.ts';
import { MIRROR_SCENARIOS } from './mirror-scenarios.ts';
import { NON_ASCII_SCENARIOS } from './non-ascii-scenarios.ts';
import { ORIGIN_CONFIG_SCENARIOS } from './origin-config-scenarios.ts';
import { ORIGIN_LIMIT_SCENARIOS } from './origin-limit-scenarios.ts';
import { PUBLISH_CHECK_SCENARIOS } from './publish-checks-scenarios.ts';
import { REPUBLISH_SCENARIOS } from './republish-scenarios.ts';
import { RETENTION_SCENARIOS } from './retention-scenarios.ts';
import { SCHEDULE_SCENARIOS } from './schedule-scenarios.ts';
import { SOURCE_SCENARIOS } from './source-scenarios.ts';
import { STREAM_CALL_SCENARIOS } from './stream-call-scenarios.ts';
import { STREAM_SCENARIOS } from './stream-scenarios.ts';
import { TIME_SCENARIOS } from './time-scenarios.ts';
import { TRANSFORM_SCENARIOS } from './transform-scenarios.ts';
import { TTL_SCENARIOS } from './ttl-scenarios.ts';
import type { Scenario } from './scenario.ts';

/** The scenarios of intended differences, which the reference server fails. */
export const OUR_OWN: ReadonlySet<Scenario> = new Set(DIFFERENCES.flatMap((difference) => difference.scenario ?? []));

/** The scenarios of one file may share subscribers and variables, so they run one after the other. */
export const TOPICS: Readonly<Record<string, readonly Scenario[]>> = {
  CONSUMER_SOURCING_SCENARIOS,
  CONSUMER_PRIORITY_SCENARIOS,
  CONSUMER_CONFIG_SCENARIOS,
  CONSUMER_CALL_SCENARIOS,
  CONSUMER_PUSH_SCENARIOS,
  CONSUMER_PULL_SCENARIOS,
  CONSUMER_ACK_SCENARIOS,
  CONSUMER_SCENARIOS,
  CONSUMER_EDGE_SCENARIOS,
  CONSUMER_ONE_SHOT_SCENARIOS,
  CONSUMER_RETENTION_SCENARIOS,
  STREAM_SCENARIOS,
  STREAM_CALL_SCENARIOS,
  MESSAGE_SCENARIOS,
  MEMBERSHIP_SCENARIOS,
  DIRECT_GET_SCENARIOS,
  ARCHIVE_SCENARIOS,
  KEY_VALUE_SCENARIOS,
  BUCKET_SCENARIOS,
  TRANSFORM_SCENARIOS,
  REPUBLISH_SCENARIOS,
  ORIGIN_CONFIG_SCENARIOS,
  ORIGIN_LIMIT_SCENARIOS,
  MIRROR_SCENARIOS,
  MIRROR_DIRECT_SCENARIOS,
  SOURCE_SCENARIOS,
  ATOMIC_BATCH_SCENARIOS,
  COUNTER_SCENARIOS,
  COUNTER_SOURCE_SCENARIOS,
  FAST_BATCH_SCENARIOS,
  PUBLISH_CHECK_SCENARIOS,
  TIME_SCENARIOS,
  TTL_SCENARIOS,
  SCHEDULE_SCENARIOS,
  RETENTION_SCENARIOS,
  NON_ASCII_SCENARIOS,
  DIFFERENCE_SCENARIOS: [...OUR_OWN],
};
