import { existsSync } from 'node:fs';
import { mkdir, open } from 'node:fs/promises';
import { join } from 'node:path';
import { readPrivateFile, writeFileAtomically } from '#host';
import { type Clock, pollUntil, UserError } from '#machinery';
import { type CertificateRequest, keepPki } from '#pki';
import { processUser } from '#process';
import { connectStore, type KeyValueStore, type RestoreOptions, restoreSnapshot, StoreError } from '#store';
import { type Logger, silentLogger } from '#telemetry';
import { commandFor } from '../data-directory/cluster-names';
import { type DataDirectory } from '../data-directory/data-directory';
import { freePorts } from '../network/free-ports';
import { type ClusterState, type OpenedStore, stateOnDisk } from './cluster-state';
import { type LocalMember, StoreMembers } from './store-members';

export interface MemberStateOptions {
  /** Settings of the members, as environment variables. */
  readonly environment: Readonly<Record<string, string>>;
  /** Called with a message when a member exits unexpectedly. */
  readonly say: (line: string) => void;
}

const NAMES = ['m1', 'm2', 'm3'] as const;
/** Starting three processes and electing a leader takes two seconds. */
const START_TIMEOUT_MS = 60_000;
const POLL_MS = 50;

/** Members accept only these common names, as peers and as clients. Other certificates of the cluster's CA are rejected. */
const certificates = {
  'store-member': { commonName: processUser('store'), usages: ['server', 'client'], ipAddresses: ['127.0.0.1'] },
  'store-client': { commonName: processUser('gateway'), usages: ['client'] },
} as const satisfies Record<string, CertificateRequest>;

/** Whether the cluster was created with three store members. */
export async function hasStoreMembers(directory: DataDirectory): Promise<boolean> {
  return (await readPrivateFile(directory.membersFile)) !== undefined;
}

/**
 * Stores the cluster's objects in three store members, each a process on this machine. The store is available while two of them
 * run.
 * @throws UserError if the directory has a cluster with the in-process store
 */
export async function stateInStoreMembers(
  directory: DataDirectory,
  options: MemberStateOptions,
): Promise<ClusterState> {
  if (!(await hasStoreMembers(directory)) && existsSync(directory.store)) {
    throw new UserError(
      `the cluster in ${directory.root} was created without --ha, which cannot be changed; create another one with --ha and --data-dir, or delete it with ${commandFor(directory, 'down --purge')}`,
    );
  }
  return {
    ...stateOnDisk(directory),
    openStore: ({ clock, logger }) => openStoreMembers(directory, options, clock, logger ?? silentLogger()),
  };
}

async function openStoreMembers(
  directory: DataDirectory,
  { environment, say }: MemberStateOptions,
  clock: Clock,
  logger: Logger,
): Promise<OpenedStore> {
  const pki = await keepPki(directory.pki, { certificates, clock, logger });
  await mkdir(directory.members, { recursive: true, mode: 0o700 });
  const log = await open(join(directory.members, 'log'), 'a', 0o600);
  const members = new StoreMembers({
    members: await ensureMembers(directory),
    tls: {
      caFile: join(directory.pki, 'ca.crt'),
      certFile: join(directory.pki, 'store-member.crt'),
      keyFile: join(directory.pki, 'store-member.key'),
    },
    environment: {
      STORE_ENDS_QUOTA_ALARM: 'true',
      ...environment,
      CLIENT_ALLOWED_NAMES: certificates['store-client'].commonName,
      PEER_ALLOWED_NAMES: certificates['store-member'].commonName,
    },
    output: log.fd,
    say,
  });
  let store: KeyValueStore | undefined;
  const close = async (): Promise<void> => {
    await pki.stop();
    await store?.close();
    await members.stop();
    await log.close();
  };
  try {
    members.start();
    const describeMembers: OpenedStore['members'] = () => ({
      endpoints: members.endpoints,
      logFile: join(directory.members, 'log'),
      tls: { caPem: pki.ca.certificatePem, ...pki.certificates['store-client'] },
    });
    store = await connectStore({ ...describeMembers(), clock, random: Math.random, logger });
    await waitUntilServing(store, clock, directory);
    return { store, members: describeMembers, close };
  } catch (error) {
    await close();
    throw error;
  }
}

async function waitUntilServing(store: KeyValueStore, clock: Clock, directory: DataDirectory): Promise<void> {
  let cause: unknown;
  const read = () =>
    store.range({ key: 'x' }).catch((error: unknown) => {
      if (!(error instanceof StoreError)) throw error;
      cause = error;
      return undefined;
    });
  if (await pollUntil(clock, { timeoutMs: START_TIMEOUT_MS, intervalMs: POLL_MS }, read)) return;
  const problem = `the store members did not become ready within ${START_TIMEOUT_MS / 1_000} s`;
  throw new UserError(`${problem}; see ${join(directory.members, 'log')}`, { cause });
}

/** Endpoints and TLS files of the cluster's store members. Undefined if the cluster has none. */
export async function storeMemberAccess(
  directory: DataDirectory,
): Promise<{ endpoints: readonly string[]; caFile: string; certFile: string; keyFile: string } | undefined> {
  const known = await readPrivateFile(directory.membersFile);
  if (known === undefined) return undefined;
  const members = JSON.parse(known) as readonly MemberPorts[];
  return {
    endpoints: members.map(({ clientPort }) => `https://127.0.0.1:${clientPort}`),
    caFile: join(directory.pki, 'ca.crt'),
    certFile: join(directory.pki, 'store-client.crt'),
    keyFile: join(directory.pki, 'store-client.key'),
  };
}

/** Creates the members of a directory that has none from a snapshot of the store. */
export async function restoreStoreMembers(
  directory: DataDirectory,
  snapshot: Omit<RestoreOptions, 'directory' | 'cluster'>,
): Promise<void> {
  await mkdir(directory.members, { mode: 0o700 });
  const members = await ensureMembers(directory);
  const peerUrlOf = ({ peerPort }: LocalMember): string => `https://127.0.0.1:${peerPort}`;
  const initialCluster = members.map((member) => ({ name: member.name, peerUrl: peerUrlOf(member) }));
  for (const member of members) {
    const cluster = { initialCluster, peerUrls: [peerUrlOf(member)], token: 'nestor' };
    await restoreSnapshot({ ...snapshot, directory: member.directory, cluster });
  }
}

/** Reads the members' ports, or chooses them on the first start. They never change, since they are part of the peer URLs. */
async function ensureMembers(directory: DataDirectory): Promise<readonly LocalMember[]> {
  const known = await readPrivateFile(directory.membersFile);
  const ports = known === undefined ? await choosePorts() : (JSON.parse(known) as readonly MemberPorts[]);
  if (known === undefined) await writeFileAtomically(directory.membersFile, `${JSON.stringify(ports)}\n`);
  return ports.map((member) => ({
    ...member,
    directory: join(directory.members, member.name),
    reserveFile: join(directory.members, `${member.name}.reserve`),
  }));
}

type MemberPorts = Omit<LocalMember, 'directory' | 'reserveFile'>;

async function choosePorts(): Promise<readonly MemberPorts[]> {
  const ports = await freePorts(2 * NAMES.length);
  return NAMES.map((name, index) => ({ name, clientPort: ports[2 * index]!, peerPort: ports[2 * index + 1]! }));
}
