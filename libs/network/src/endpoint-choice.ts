import { type Endpoint, type EndpointSlice } from '#api';
import { type DeepReadonly } from '#machinery';
import { addressOfFamily, type IpFamily } from './ip';
import { type Backend, type Decision } from './service-rules';

/** An endpoint of a service port, with the conditions that decide whether it is used. */
export interface Candidate extends Backend {
  readonly isReady: boolean;
  readonly isServing: boolean;
  readonly isTerminating: boolean;
  readonly isLocal: boolean;
  readonly hints: { readonly node: Hint; readonly zone: Hint };
}

/** Whether an endpoint is meant for this host (`here`), only for others, or for all. */
type Hint = 'here' | 'elsewhere' | 'none';

export interface CandidateOptions {
  readonly family: IpFamily;
  /** Names of the nodes whose pods are on this host. */
  readonly localNodes: ReadonlySet<string>;
  /** Zones of these nodes. */
  readonly localZones: ReadonlySet<string>;
  /** Whether the endpoint's pod is about to be stopped although its slice does not say so yet: it counts as terminating. */
  readonly isWithdrawn: (endpoint: DeepReadonly<Endpoint>) => boolean;
}

/**
 * The endpoints for a port in the slices of one Service. An address that is in several slices, which happens while an endpoint
 * moves between them, is returned once, with its best conditions. Absent conditions default to ready, serving and not
 * terminating, as upstream.
 */
export function candidates(
  slices: readonly DeepReadonly<EndpointSlice>[],
  port: { readonly name: string; readonly protocol: string },
  options: CandidateOptions,
): Candidate[] {
  const found = new Map<string, Candidate>();
  for (const slice of slices) {
    if (slice.addressType !== options.family) continue;
    const numbers = (slice.ports ?? []).flatMap((one) =>
      (one.name ?? '') === port.name && (one.protocol ?? 'TCP') === port.protocol && isPort(one.port) ? [one.port] : [],
    );
    for (const number of numbers) {
      for (const endpoint of slice.endpoints ?? []) {
        const candidate = candidateOf(endpoint, number, options);
        if (candidate === undefined) continue;
        const key = `${candidate.ip}:${candidate.port}`;
        const known = found.get(key);
        if (known === undefined || rank(candidate) > rank(known)) found.set(key, candidate);
      }
    }
  }
  return [...found.values()].sort((a, b) => (a.ip === b.ip ? a.port - b.port : a.ip < b.ip ? -1 : 1));
}

/** The ready endpoints. If there are none, those that are serving and terminating (KEP-1669). */
export function usable(all: readonly Candidate[]): readonly Candidate[] {
  const ready = all.filter(({ isReady }) => isReady);
  return ready.length > 0 ? ready : all.filter(({ isServing, isTerminating }) => isServing && isTerminating);
}

/** Traffic policy Cluster: all usable endpoints, or those that their hints prefer. */
export function decideCluster(all: readonly Candidate[]): Decision {
  const backends = preferred(usable(all)).map(toBackend);
  return backends.length > 0 ? { kind: 'balance', backends } : { kind: 'reject' };
}

/**
 * The endpoints with hints for this host's node, else for its zone (KEP-2433, KEP-3015). Hints are ignored unless all ready endpoints have them
 * and at least one is for this host. Terminating endpoints have none.
 */
function preferred(all: readonly Candidate[]): readonly Candidate[] {
  for (const topology of ['node', 'zone'] as const) {
    const own = all.filter(({ hints }) => hints[topology] === 'here');
    if (own.length > 0 && all.every(({ hints, isReady }) => isReady && hints[topology] !== 'none')) return own;
  }
  return all;
}

function hintOf(names: readonly { readonly name: string }[] = [], local: ReadonlySet<string>): Hint {
  return names.length === 0 ? 'none' : names.some(({ name }) => local.has(name)) ? 'here' : 'elsewhere';
}

/** Traffic policy Local: only usable endpoints on this host. */
export function decideLocal(all: readonly Candidate[]): Decision {
  const backends = usable(all.filter(({ isLocal }) => isLocal)).map(toBackend);
  if (backends.length > 0) return { kind: 'balance', backends };
  return usable(all).length > 0 ? { kind: 'drop' } : { kind: 'reject' };
}

/** See `ServicePortRule.flowEndpoints`. */
export function flowEndpoints(all: readonly Candidate[]): Backend[] {
  const serving = all.filter(({ isServing, isReady }) => isServing || isReady);
  return (serving.length > 0 ? serving : all).map(toBackend);
}

export function isPort(value: number | undefined): value is number {
  return value !== undefined && Number.isInteger(value) && value > 0 && value < 65_536;
}

function candidateOf(
  endpoint: DeepReadonly<Endpoint>,
  port: number,
  { family, localNodes, localZones, isWithdrawn }: CandidateOptions,
): Candidate | undefined {
  // Proxies use only the first address, as upstream.
  const ip = addressOfFamily(endpoint.addresses[0] ?? '', family);
  if (ip === undefined) return undefined;
  const { ready = true, serving = true, terminating = false } = endpoint.conditions ?? {};
  // Once the slice says `terminating`, its `ready` is final: it stays true with `publishNotReadyAddresses`.
  const withdrawn = !terminating && isWithdrawn(endpoint);
  return {
    ip,
    port,
    isReady: ready && !withdrawn,
    isServing: serving,
    isTerminating: terminating || withdrawn,
    isLocal: endpoint.nodeName !== undefined && localNodes.has(endpoint.nodeName),
    hints: {
      node: hintOf(endpoint.hints?.forNodes, localNodes),
      zone: hintOf(endpoint.hints?.forZones, localZones),
    },
  };
}

function rank({ isReady, isServing }: Candidate): number {
  return isReady ? 2 : isServing ? 1 : 0;
}

function toBackend({ ip, port }: Candidate): Backend {
  return { ip, port };
}
