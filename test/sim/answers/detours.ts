/** Lets a scenario's streams get their settings by an update. They must then behave as if they had been created so. */
import type { RawClient } from '../../rig/raw-client.ts';

const CREATE = '$JS.API.STREAM.CREATE.';
const EDITABLE = [
  'max_msgs max_bytes max_age max_msgs_per_subject max_msg_size discard discard_new_per_subject duplicate_window no_ack',
  'subject_transform republish compression allow_direct allow_rollup_hdrs deny_delete deny_purge consumer_limits',
  'allow_msg_ttl subject_delete_marker_ttl allow_msg_schedules allow_atomic allow_batched',
].flatMap((line) => line.split(' '));

export function createByUpdates(client: RawClient): void {
  const request = client.request.bind(client);
  const named = new Set<string>();
  const succeeds = async (call: string, body = ''): Promise<boolean> =>
    (await request(`$JS.API.STREAM.${call}`, body))[0]?.payload.includes('"error"') === false;
  const create = async (name: string, body: string): Promise<boolean> => {
    const plain = named.has(name) ? undefined : withoutEditable(body);
    named.add(name);
    if (plain === undefined || !(await succeeds(`CREATE.${name}`, plain))) return false;
    if (await succeeds(`UPDATE.${name}`, body)) return true;
    // The scenario may expect that its settings are refused.
    await succeeds(`DELETE.${name}`);
    return false;
  };
  client.request = async (subject, body = '', options) => {
    const isCreation = subject.startsWith(CREATE) && options?.headers === undefined;
    const isCreated = isCreation && (await create(subject.slice(CREATE.length), body.toString()));
    const replies = await request(subject, body, options);
    if (!isCreated) return replies;
    return replies.map((reply) => ({ ...reply, payload: reply.payload.replace('{', '{"did_create":true,') }));
  };
}

/** Undefined unless the body is the configuration of an ordinary stream, and has such a setting. */
function withoutEditable(body: string): string | undefined {
  try {
    const settings = Object.entries(JSON.parse(body) as object);
    const kept = settings.filter(([name]) => !EDITABLE.includes(name));
    // A mirror or source would copy its first messages before the update.
    const copies = kept.some(([name]) => name === 'mirror' || name === 'sources');
    return copies || kept.length === settings.length ? undefined : JSON.stringify(Object.fromEntries(kept));
  } catch {
    return undefined;
  }
}
