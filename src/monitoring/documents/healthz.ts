/** Answers health probes at `/healthz`, with checks from "are the listeners open" to "is every stream current". */
import { excerpt, quotedExcerpt } from '../../base/text/excerpt.ts';
import { logSentence } from '../../base/logger.ts';
import { unlessEmpty } from '../format.ts';
import { withAdvice } from '../group-contact.ts';
import type { Query } from '../query.ts';
import type { AssetReadiness, MonitoringSources, Readiness } from '../sources.ts';

type ErrorType = 'CONNECTION' | 'BAD_REQUEST' | 'JETSTREAM' | 'ACCOUNT' | 'STREAM' | 'CONSUMER';

interface HealthError {
  readonly type: ErrorType;
  readonly code: number;
  readonly error: string;
  readonly account?: string;
  readonly stream?: string;
  readonly consumer?: string;
}

export interface Health {
  readonly status: number;
  readonly body: {
    readonly status: string;
    readonly warning?: string;
    readonly error?: string;
    readonly errors?: readonly object[];
  };
}

interface Scope {
  readonly account: string;
  readonly stream: string;
  readonly consumer: string;
}

/** Maximum number of errors listed. Many broken streams usually have the same cause. */
const MAX_ERRORS = 100;

/**
 * With `probe`, the answer decides whether the server is restarted: the chart of nats-server uses plain `/healthz` as its
 * startup probe. Errors that a restart would only repeat are then left out.
 * @throws {BadParameter}
 */
export function healthz(sources: MonitoringSources, query: Query): Health {
  const details = query.boolean('details');
  const errors = findErrors(sources, query).slice(0, MAX_ERRORS);
  const [first] = errors;
  if (first === undefined) return { status: 200, body: { status: 'ok', ...unlessEmpty('warning', warning(sources)) } };
  const shown = details ? `${errors.length} errors` : JSON.stringify(first.error);
  sources.logger.warn(logSentence(`Healthcheck failed: ${shown}`, { error: first.error }), 'health.failed');
  if (details) return { status: first.code, body: { status: 'error', errors: errors.map(describe) } };
  // "unavailable" may end by itself. "error" means that the request is wrong, or a listener is closed.
  const unavailable = first.code === 503 || first.code === 404;
  return { status: first.code, body: { status: unavailable ? 'unavailable' : 'error', error: first.error } };
}

/** Memory pressure is no error: a probe would restart the node or take its clients away, and only they can purge. */
function warning(sources: MonitoringSources): string | undefined {
  const readiness = sources.readiness();
  const { memoryPressure = 'normal' } = readiness;
  return memoryPressure === 'normal'
    ? (checkFitness(readiness) ?? checkLasting(readiness))?.error
    : `memory pressure is ${memoryPressure}: requests that need more memory are refused`;
}

function describe({ type, account, stream, consumer, error }: HealthError): object {
  return {
    type,
    ...unlessEmpty('account', account),
    ...unlessEmpty('stream', stream),
    ...unlessEmpty('consumer', consumer),
    error,
  };
}

/**
 * Checks the layers from the outside in: listeners, JetStream, meta group, streams. It stops at the first layer with
 * errors, because the next ones depend on it.
 */
function findErrors(sources: MonitoringSources, query: Query): readonly HealthError[] {
  const serverOnly = query.boolean('js-server-only');
  const enabledOnly = query.boolean('js-enabled-only') || query.boolean('js-enabled');
  const metaOnly = query.boolean('js-meta-only');
  const scope = { account: query.text('account'), stream: query.text('stream'), consumer: query.text('consumer') };
  const invalid = checkScope(scope);
  if (invalid !== undefined) return [invalid];

  const readiness = sources.readiness();
  const unreachable = checkListeners(readiness);
  if (unreachable !== undefined) return [unreachable];
  const asked = [
    ...(query.boolean('leaf-remotes-connected') ? checkRemotes(readiness) : []),
    ...(query.boolean('operators-valid') ? checkOperators(sources) : []),
  ];
  if (asked.length > 0 || serverOnly) return asked;
  if (readiness.jetStream === 'off') {
    // Without a meta group, nothing else shows that its clients are cut off from those of the other nodes.
    const { loneUpgrade: error } = readiness;
    return error === undefined || enabledOnly ? [] : [connectionError(error)];
  }
  if (readiness.jetStream === 'down') return [jetStreamError('JetStream not enabled')];
  if (enabledOnly) return [];
  const asksReady = query.boolean('ready');
  const isProbe = query.boolean('probe');
  // When one server grows into a cluster, it is restarted only after the new nodes, which wait for it, are ready.
  if (asksReady && readiness.awaitsFounders === true) return [];
  // Before the groups, whose lag is only a consequence. A sickness that all nodes share must not take them out of service.
  const unfit = !asksReady || readiness.unfitness?.isDispensable === true ? checkFitness(readiness) : undefined;
  if (unfit !== undefined) return [unfit];
  // Another cluster comes first: its nodes look silent from here, and the advice to start them would mislead.
  const meta = (asksReady ? undefined : checkRoutes(readiness)) ?? checkMeta(readiness);
  if (meta !== undefined) return [meta];
  if (metaOnly) return [];
  if (!asksReady && !isProbe) {
    // A stream's error comes first, because it may name a cure.
    const lasting = checkLasting(readiness);
    return [...checkAssets(sources, readiness, scope), ...(lasting === undefined ? [] : [lasting])];
  }
  // A stream that is down everywhere raises an alert. Keeping clients away from this server would stop the others too.
  const isIgnored = (asset: AssetReadiness): boolean | undefined =>
    asksReady ? asset.isDownEverywhere : asset.passesProbe;
  const assets = readiness.assets().map((asset) => (isIgnored(asset) ? { ...asset, problem: undefined } : asset));
  return checkAssets(sources, { ...readiness, assets: () => assets }, scope);
}

/** Returns why the node as a whole is not healthy, regardless of its streams. Undefined: it is healthy. */
export function healthOfNode(readiness: Readiness): string | undefined {
  const unreachable = checkListeners(readiness);
  if (unreachable !== undefined) return unreachable.error;
  if (readiness.jetStream === 'off') return readiness.loneUpgrade;
  if (readiness.jetStream === 'down') return 'JetStream not enabled';
  return (checkFitness(readiness) ?? checkRoutes(readiness) ?? checkMeta(readiness) ?? checkLasting(readiness))?.error;
}

function checkListeners({ missingListeners }: Readiness): HealthError | undefined {
  if (missingListeners.length === 0) return undefined;
  const error = `failed to be ready for connections after 1ms: ${missingListeners.join(', ')}`;
  return { type: 'CONNECTION', code: 500, error };
}

/** Names no URL, because that may hold a password. */
function checkRemotes({ unlinkedRemotes = [] }: Readiness): HealthError[] {
  return unlinkedRemotes.map(({ account, urls }) => {
    const hubs = urls.map(({ host, port }) => `${host}:${port}`).join(', ');
    return connectionError(`leafnode remote for account ${quotedExcerpt(account)} at ${hubs} is not connected`);
  });
}

/** One operator that is still valid is enough. */
function checkOperators(sources: MonitoringSources): HealthError[] {
  const { operator } = sources.options().security;
  const endMs = 1000 * Math.max(...(operator?.trustedKeys.map((key) => operator.expiries.get(key) ?? Infinity) ?? []));
  if (operator === undefined || sources.nowUs() / 1000 < endMs) return [];
  return [connectionError('the JWT of every trusted operator has expired')];
}

function connectionError(error: string): HealthError {
  return { type: 'CONNECTION', code: 503, error };
}

function checkScope({ account, stream, consumer }: Scope): HealthError | undefined {
  if (consumer !== '' && stream === '') return badRequest('"stream" must not be empty when checking consumer health');
  if (stream !== '' && account === '') return badRequest('"account" must not be empty when checking stream health');
  return undefined;
}

function badRequest(error: string): HealthError {
  return { type: 'BAD_REQUEST', code: 400, error };
}

function jetStreamError(error: string): HealthError {
  return { type: 'JETSTREAM', code: 503, error };
}

function checkFitness({ unfitness }: Readiness): HealthError | undefined {
  return unfitness && jetStreamError(`this server is unfit to lead: ${unfitness.cause}`);
}

function checkRoutes({ foreignRoutes = [] }: Readiness): HealthError | undefined {
  if (foreignRoutes.length === 0) return undefined;
  return jetStreamError(`a route leads to another cluster, at ${foreignRoutes.join(', ')}`);
}

function checkMeta({ meta, advice }: Readiness): HealthError | undefined {
  switch (meta) {
    case 'recovering':
      return jetStreamError(withAdvice('JetStream is still recovering meta layer', advice));
    case 'leaderless':
      return jetStreamError(withAdvice('JetStream has not established contact with a meta leader', advice));
    case 'behind':
      return jetStreamError(withAdvice('JetStream is not current with the meta leader', advice));
    case 'standalone':
    case 'stopped':
    case 'current':
      return undefined;
  }
}

/** Returns an error that needs an operator, while the node can serve its clients. */
function checkLasting({ meta, possibleLoss }: Readiness): HealthError | undefined {
  if (meta === 'stopped')
    return jetStreamError('the meta group has stopped on this server: see group.failed in the log');
  return possibleLoss === undefined ? undefined : jetStreamError(possibleLoss);
}

function checkAssets(sources: MonitoringSources, readiness: Readiness, scope: Scope): readonly HealthError[] {
  const { account, stream, consumer } = scope;
  if (account !== '' && !sources.accounts().some(({ name }) => name === account)) {
    return [notFound('ACCOUNT', scope, `JetStream account ${quotedExcerpt(account)} not found`)];
  }
  const assets = readiness
    .assets()
    .filter((asset) => (account === '' || asset.account === account) && (stream === '' || asset.stream === stream));
  const [only] = assets;
  if (stream !== '' && only === undefined) {
    const [name, of] = [stream, account].map(quotedExcerpt);
    return [notFound('STREAM', scope, `JetStream stream ${name} not found on account ${of}`)];
  }
  if (consumer !== '' && only !== undefined && !only.consumers.some(({ name }) => name === consumer)) {
    const [name, on, of] = [consumer, stream, account].map(quotedExcerpt);
    return [notFound('CONSUMER', scope, `JetStream consumer ${name} not found for stream ${on} on account ${of}`)];
  }
  return assets.flatMap((asset) => assetErrors(asset, consumer));
}

function notFound(type: ErrorType, { account, stream, consumer }: Scope, error: string): HealthError {
  return { type, code: 404, account: excerpt(account), stream: excerpt(stream), consumer: excerpt(consumer), error };
}

function assetErrors(asset: AssetReadiness, consumer: string): HealthError[] {
  const { account, stream, problem } = asset;
  const errors: HealthError[] = [];
  if (problem !== undefined) {
    const error = `JetStream stream '${account} > ${stream}' is not current: ${problem}`;
    errors.push({ type: 'STREAM', code: 503, account, stream, error });
  }
  for (const { name, problem: behind } of asset.consumers) {
    if (behind === undefined || (consumer !== '' && name !== consumer)) continue;
    const error = `JetStream consumer '${account} > ${stream} > ${name}' is not current: ${behind}`;
    errors.push({ type: 'CONSUMER', code: 503, account, stream, consumer: name, error });
  }
  return errors;
}
