/** Makes each of the first mistakes in setting up a cluster, and finds its cause in the log, in /healthz and in `-t`. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test, type TestContext } from 'node:test';
import { Authority, needsOpenssl } from '../harness/certificates.ts';
import { freePorts } from '../harness/free-ports.ts';
import { MILLRACE } from '../harness/server-process.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { waitFor } from '../harness/wait-for.ts';

const skip = needsOpenssl;
const [authority, stranger] = skip === false ? [new Authority(), new Authority('stranger')] : [];
after(() => {
  for (const each of [authority, stranger]) each?.remove();
});

interface Ports {
  readonly client: number;
  readonly monitor: number;
  readonly cluster: number;
}

interface Mistake {
  /** The cause that /healthz and the log of the node that makes the mistake name, and that of its peer. */
  readonly own: RegExp;
  readonly peer?: RegExp;
  /** The warning of `-t`. */
  readonly warned?: RegExp;
  readonly certificate?: Parameters<Authority['issue']>[0] & { readonly isForeign?: true };
  /** Both nodes do without TLS. */
  readonly isPlain?: true | undefined;
  readonly edit?: (config: string, ports: Record<'own' | 'peer', Ports> & { readonly closed: number }) => string;
}

const MISTAKES: Readonly<Record<string, Mistake>> = {
  'a certificate only for servers': {
    certificate: { usage: 'serverAuth' },
    own: /this node's certificate lacks clientAuth/,
    peer: /its certificate lacks clientAuth/,
    warned: /lacks clientAuth/,
  },
  'a certificate only for clients': {
    certificate: { usage: 'clientAuth' },
    own: /certificate lacks serverAuth/,
    peer: /its certificate lacks serverAuth/,
    warned: /lacks serverAuth/,
  },
  'a certificate for another name': {
    certificate: { names: 'DNS:elsewhere' },
    own: /certificate is for other names/,
    peer: /its certificate is for other names/,
    warned: /not for the advertised name/,
  },
  'a certificate of another authority': {
    certificate: { isForeign: true },
    own: /certificate is not signed by an authority/,
    peer: /its certificate is not signed by an authority/,
    warned: /not signed by an authority/,
  },
  'an expired certificate': {
    certificate: { days: 0 },
    own: /this node's certificate has expired/,
    peer: /its certificate has expired/,
    warned: /has expired/,
  },
  'no TLS on one side': {
    edit: (config) => config.replace(/tls \{.*\}/, ''),
    own: /expects TLS/,
    peer: /its cluster has no tls block/,
  },
  'another password': {
    edit: (config) => config.replace('password: right', 'password: wrong'),
    own: /password is wrong/,
    peer: /password is wrong/,
  },
  "another cluster's name": {
    edit: (config) => config.replace('name: prod', 'name: test'),
    own: /cluster\.name differs/,
    peer: /cluster\.name differs/,
  },
  "the other node's advertise": {
    edit: (config, { own, peer }) =>
      config.replace(`advertise: "127.0.0.1:${own.cluster}`, `advertise: "127.0.0.1:${peer.cluster}`),
    own: /advertises the same address/,
  },
  'a closed port': {
    edit: (config, { closed }) => config.replace('routes: [', `routes: ["nats://127.0.0.1:${closed}", `),
    own: /the port is closed/,
  },
  'the port for clients': {
    edit: (config, { peer }) => config.replace('routes: [', `routes: ["nats://127.0.0.1:${peer.client}", `),
    own: /not its cluster port/,
  },
  'the port for clients, without TLS': {
    isPlain: true,
    edit: (config, { peer }) => config.replace('routes: [', `routes: ["nats://127.0.0.1:${peer.client}", `),
    own: /not its cluster port|listens for clients/,
  },
};

function configOf(
  name: string,
  own: Ports,
  all: readonly Ports[],
  { certificate = {}, isPlain }: Partial<Mistake>,
): string {
  const { certFile, keyFile } = (certificate.isForeign ? stranger : authority)!.issue(certificate);
  const tls = `tls { cert_file: "${certFile}", key_file: "${keyFile}", ca_file: "${authority!.caFile}" }`;
  return `server_name: ${name}, listen: "127.0.0.1:${own.client}", http: "127.0.0.1:${own.monitor}"
    jetstream { store_dir: "${temporaryDirectory('mistake')}", max_file_store: 64MB }
    cluster {
      name: prod, listen: "127.0.0.1:${own.cluster}", advertise: "127.0.0.1:${own.cluster}"
      routes: [${all.map(({ cluster }) => `"nats://127.0.0.1:${cluster}"`).join()}]
      authorization { user: node, password: right }
      ${isPlain ? '' : tls}
    }`;
}

function fileOf(config: string): string {
  const file = join(temporaryDirectory('mistake'), 'node.conf');
  writeFileSync(file, config);
  return file;
}

/** Starts a node. The returned function waits until its log and /healthz name a cause. */
function start(context: TestContext, file: string, { monitor }: Ports): (cause: RegExp) => Promise<void> {
  const node = spawn(MILLRACE, ['-c', file], { stdio: ['ignore', 'ignore', 'pipe'] });
  context.after(() => node.kill('SIGKILL') && once(node, 'close'));
  let [log, health] = ['', ''];
  node.stderr.on('data', (text: Buffer) => (log += text.toString()));
  return async (cause) => {
    await waitFor(cause.source, async () => {
      health = await (await fetch(`http://127.0.0.1:${monitor}/healthz`)).text();
      return cause.test(health) && cause.test(log);
    }).catch(() => assert.fail(`${cause.source} is not in ${health}, or not in\n${log.slice(-1500)}`));
    assert.doesNotMatch(health, /rescue/);
  };
}

for (const [title, mistake] of Object.entries(MISTAKES)) {
  test(`a node that can't join names the cause: ${title}`, { skip }, async (context) => {
    const free = await freePorts(7);
    const [own, peer] = [0, 3].map((at) => ({ client: free[at]!, monitor: free[at + 1]!, cluster: free[at + 2]! })) as [
      Ports,
      Ports,
    ];
    const written = configOf('own', own, [own, peer], mistake);
    const file = fileOf(mistake.edit?.(written, { own, peer, closed: free[6]! }) ?? written);
    const names = start(context, file, own);
    const peerNames = start(context, fileOf(configOf('peer', peer, [own, peer], { isPlain: mistake.isPlain })), peer);
    await names(mistake.own);
    if (mistake.peer !== undefined) await peerNames(mistake.peer);
    if (mistake.warned === undefined) return;
    const { status, stdout, stderr } = spawnSync(MILLRACE, ['-t', '-c', file], { encoding: 'utf8' });
    assert.deepEqual([status, mistake.warned.test(stdout + stderr)], [0, true]);
  });
}
