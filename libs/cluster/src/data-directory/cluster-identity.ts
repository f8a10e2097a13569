import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { withHostMutex } from '#process';
import { readOptional, writeFileAtomically } from '#host';
import {
  type AddressRanges,
  checkedPlan,
  freePlanIndex,
  type NetworkOptions,
  podPrefixFor,
} from '../network/network-plan';
import { defaultName, directoryOfName, namedDirectories, nameOf } from './cluster-names';
import { dataDirectory, type DataDirectory } from './data-directory';

/** Properties of a cluster that never change. */
export interface ClusterIdentity extends AddressRanges {
  /** Eight hexadecimal digits, part of the names of the cluster's networks, rules and containers. */
  readonly name: string;
}

/** Reads the cluster's identity, or creates it on the first start. */
export async function ensureIdentity(
  directory: DataDirectory,
  nodes: number,
  network: NetworkOptions,
): Promise<ClusterIdentity> {
  const known = await readIdentity(directory);
  if (known !== undefined) return known;
  if (nameOf(directory) === undefined) return createIdentity(directory, nodes, network, []);
  // Named clusters must be able to run together, also if one is stopped now, or is being created.
  return withHostMutex(`ranges of ${directoryOfName(defaultName)}`, async () => {
    return createIdentity(directory, nodes, network, await rangesOfNamedClusters());
  });
}

export async function rangesOfNamedClusters(): Promise<AddressRanges[]> {
  const read = await Promise.allSettled((await namedDirectories()).map(dataDirectory).map(readIdentity));
  return read.flatMap((one) => (one.status === 'fulfilled' ? (one.value ?? []) : []));
}

async function createIdentity(
  directory: DataDirectory,
  nodes: number,
  network: NetworkOptions,
  others: readonly AddressRanges[],
): Promise<ClusterIdentity> {
  const podPrefix = podPrefixFor(nodes);
  const { clusterCidr, serviceCidr, clusterDns } = network;
  const identity = {
    name: randomBytes(4).toString('hex'),
    plan: freePlanIndex(undefined, podPrefix, others),
    podPrefix,
    clusterCidr,
    serviceCidr,
    clusterDns,
  };
  checkedPlan(identity, network);
  await writeFileAtomically(directory.clusterFile, `${JSON.stringify(identity)}\n`);
  return identity;
}

export async function readIdentity(directory: DataDirectory): Promise<ClusterIdentity | undefined> {
  const text = (await readOptional(directory.clusterFile)) ?? '';
  // Earlier versions left an empty file if the first start found the disk full.
  return text === '' ? undefined : (JSON.parse(text) as ClusterIdentity);
}

export type RuntimeOption = 'auto' | 'docker' | 'native' | 'fake';

/** An existing cluster keeps its runtime: if that is down for a while, its pods must not be started again on another one. */
export function runtimeCandidates(root: string): readonly ('docker' | 'native')[] {
  if (existsSync(join(root, 'native'))) return ['native'];
  return existsSync(join(root, 'nodes')) ? ['docker'] : ['docker', 'native'];
}
