/**
 * Removes from a configuration the options that refer to other machines, or to files on the server's usual machine, for
 * the launcher's `isolate`. It does so before the options are read, so the certificates and credentials that they name
 * need not exist.
 *
 * Only options that are listed as kept survive. A new one is therefore cut until it is listed, and
 * test/config/isolation.test.ts asks for that decision. One name stands for all names of its row in the section.
 */
import { leafNodes } from './listeners/leafnodes.ts';
import { mqtt } from './listeners/mqtt.ts';
import { cluster, jetStream, topLevel } from './schema.ts';
import type { Section } from './tables/section.ts';
import { LIMITS } from './server-options.ts';
import { firstName } from './tables/table.ts';
import type { ConfigEntry, ConfigMap } from './syntax/values.ts';
import { webSocket } from './listeners/websocket.ts';

export interface IsolationRule {
  readonly section: Section<never>;
  /** Names, separated by white space. launch.ts moves the listeners among them, and replaces the resolver. */
  readonly kept: string;
  readonly cut: string;
  /** The blocks in which some options are cut. */
  readonly blocks?: Readonly<Record<string, IsolationRule>>;
}

const LIMIT_NAMES = Object.values(LIMITS).map(({ names }) => firstName(names));

export const ISOLATION: IsolationRule = {
  section: topLevel,
  kept: `${LIMIT_NAMES.join(' ')} tls allow_non_tls server_tags server_metadata feature_flags console mappings
    authorization accounts system_account no_system_account no_auth_user auth_callout
    operator trusted resolver resolver_preload resolver_pinned_accounts default_sentinel allowed_algorithms
    debug trace trace_verbose trace_headers max_traced_msg_len log_format logtime logtime_utc
    http_allowed_origins prof_port connect_error_reports write_timeout`,
  cut: `server_name host port listen client_advertise http http_port https https_port http_base_path
    store_dir pid_file ports_file_dir log_file log_size_limit log_max_num syslog remote_syslog
    gateway default_js_domain resolver_tls ocsp`,
  blocks: {
    jetstream: {
      section: jetStream,
      kept: `enabled max_memory_store max_file_store limits domain sync_interval strict unique_tag balance_leaders
        scrub_interval encryption_key prev_encryption_key cipher max_outstanding_catchup meta_compact sick_leader_patience`,
      cut: 'store_dir tpm',
    },
    cluster: {
      section: cluster,
      kept: 'name authorization permissions no_advertise ping_interval ping_max pool_size',
      cut: 'listen host port advertise routes tls',
    },
    leafnodes: {
      section: leafNodes,
      kept: `listen host port tls authorization no_advertise compression min_version isolate_leafnode_interest
        reconnect dial_timeout write_deadline write_timeout ping_interval ping_max`,
      cut: 'remotes advertise',
    },
    mqtt: {
      section: mqtt,
      kept: `listen host port tls authorization no_auth_user ack_wait max_ack_pending js_api_timeout
        consumer_inactive_threshold consumer_memory_storage consumer_replicas max_queued_messages max_queued_bytes
        max_filters max_message_age max_session_expiry max_retained_messages max_keep_alive
        reject_qos2_publish downgrade_qos2_subscribe`,
      // The broker's streams would be in another cluster, or on more nodes than the test has.
      cut: 'js_domain stream_replicas',
    },
    websocket: {
      section: webSocket,
      kept: `listen host port tls no_tls authorization no_auth_user compression same_origin allowed_origins
        handshake_timeout ping_interval headers user_cookie pass_cookie token_cookie jwt_cookie`,
      cut: 'advertise',
    },
  },
};

export function isolated(map: ConfigMap, rule = ISOLATION): ConfigMap {
  const { section, kept, blocks = {} } = rule;
  const keptRows = new Set(kept.split(/\s+/).map((name) => section.get(name)));
  const blockRules = new Map(Object.entries(blocks).map(([name, inner]) => [section.get(name), inner]));
  const entries = new Map<string, ConfigEntry>();
  for (const [key, entry] of map.entries) {
    const row = section.get(key.toLowerCase());
    const inner = blockRules.get(row);
    const { value } = entry;
    if (inner !== undefined && value.kind === 'map') entries.set(key, { ...entry, value: isolated(value, inner) });
    // An unknown name stays, and is reported as usual.
    else if (row === undefined || inner !== undefined || keptRows.has(row)) entries.set(key, entry);
  }
  return { ...map, entries };
}
