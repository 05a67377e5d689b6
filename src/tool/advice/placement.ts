/** Advises the user when a stream has more replicas than there are servers, or uses subjects of another stream. */
import type { StreamInfo } from '@nats-io/jetstream';
import { subjectsCollide } from '../../base/matching/subjects.ts';
import type { Context } from '../context.ts';
import type { Advice, Failure } from './adviser.ts';

export function needsCluster(): Advice {
  return 'This server is not part of a cluster, and each replica needs its own server. Use --replicas 1.';
}

export async function tooFewServers({ text, input, config }: Failure, context: Context): Promise<Advice> {
  const replicas = config['num_replicas'] ?? input['replicas'];
  // After a comma, the server's text names another cause, such as tags or storage.
  if (typeof replicas !== 'number' || replicas < 2 || /, (?!peer offline)/.test(text)) return undefined;
  const need = `${replicas} replicas need ${replicas} running servers with JetStream`;
  // Only the system account can count servers. A cluster may announce no addresses, or several for each server.
  const announced = (await context.connect()).info?.connect_urls?.length ?? 0;
  return announced > 1 && announced < replicas
    ? `${need}, and the cluster announces ${announced}. Use --replicas ${announced}, or add servers.`
    : `${need}. Use fewer --replicas, or add servers.`;
}

export async function overlappingSubjects({ config }: Failure, context: Context): Promise<Advice> {
  const { name, subjects } = config as Partial<StreamInfo['config']>;
  if (name === undefined) return undefined;
  // A stream without subjects stores its name.
  const wanted = subjects === undefined || subjects.length === 0 ? [name] : subjects;
  const api = await context.api();
  for (const subject of wanted) {
    const { found: streams } = await api.partialList<{ config: Partial<StreamInfo['config']> }>(
      'STREAM.LIST',
      'streams',
      { subject },
    );
    for (const { config: other } of streams) {
      const taken = other.subjects?.find((stored) => subjectsCollide(stored, subject));
      if (other.name === name || taken === undefined) continue;
      const remedy = `Choose other --subjects, or copy its messages with --source ${other.name!}.`;
      return `"${subject}" overlaps "${taken}" of the stream ${other.name!}. ${remedy}`;
    }
  }
  return undefined;
}
