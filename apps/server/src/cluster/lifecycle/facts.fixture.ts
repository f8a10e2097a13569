import { type Recovery } from '#cluster';
import {
  type CopyStatus,
  type PoolRecords,
  type ReplicatedVolume,
  snapshotName,
  type VolumePool,
  type VolumeSpec,
} from '#volumes/replicated';
import { type MemberFacts, type Peer } from './store-facts';
import { type VolumeFacts } from './volume-facts';

// The servers a, b and c, on which the commands run as a. The volume pv has its primary on a, and its standby on b.

const NOW = Date.UTC(2026, 0, 1);
export const [older, latest] = [snapshotName(1, NOW - 600_000), snapshotName(1, NOW - 1_000)];
export const server = (name: string) => ({ name, address: `10.0.0.${name.charCodeAt(0)}` });
export const recovery = (id: string, ...dropped: string[]): Recovery => ({
  id,
  time: '2026-01-01T00:00:00Z',
  survivor: server('z'),
  dropped: dropped.map(server),
});

/** @param names a capital letter is a server that is down */
export function members(names: string): MemberFacts[] {
  return [...names].map((letter) => {
    const name = letter.toLowerCase();
    return { ...server(name), id: BigInt(name.charCodeAt(0)), isLearner: false, isUp: letter === name };
  });
}

/** By default it does not respond. */
export function peer(name: string, fields: Partial<Peer> = {}): Peer {
  return { ...server(name), isServing: false, state: 'some state', ...fields };
}

export function record(fields: Partial<PoolRecords[string]> = {}): PoolRecords[string] {
  return {
    generation: 1,
    generationId: '',
    primary: 'a',
    hasLive: true,
    current: latest,
    snapshots: [latest],
    kept: [],
    pins: {},
    ...fields,
  };
}

/** @param copies changes to what the primary and the standbys report */
export function cluster(
  change: Partial<VolumeSpec> = {},
  copies: Readonly<Record<string, Partial<CopyStatus>>> = {},
  ready = 'abc',
): VolumeFacts {
  const policy = { standbys: 1, hourlySnapshots: 0, dailySnapshots: 0 };
  const lists = { standbys: ['b'], retired: [], fenced: [], group: ['pv'], handovers: [] };
  const spec: VolumeSpec = { claim: 'shop/db', bytes: 100, policy, generation: 1, primary: 'a', ...lists, ...change };
  const { generation, primary } = spec;
  const reports = [primary, ...spec.standbys].map((node): [string, CopyStatus] => {
    const role = node === primary ? { isWritable: true } : { snapshot: latest, isCurrent: true };
    return [node, { generation, primary, ...role, ...copies[node] }];
  });
  const volume: ReplicatedVolume = { metadata: { name: 'pv' }, spec, status: { copies: Object.fromEntries(reports) } };
  const pools = 'abc'.split('').map((name): VolumePool => ({
    metadata: { name },
    status: { allocatableBytes: 1000, unknownVolumes: [] },
  }));
  return { volumes: [volume], pools, readyNodes: [...ready], now: NOW };
}
