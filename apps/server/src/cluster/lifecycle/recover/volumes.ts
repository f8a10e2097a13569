import { type Recovery, type ServerIdentity } from '#cluster';
import { type PoolRecords, supersedes } from '#volumes/replicated';
import { type Peer } from '../store-facts';
import { describeUnreadPool, listRoles } from '../volume-facts';

/** The input from which `nestor server recover` plans what happens to replicated volumes. */
export interface DiskFacts {
  readonly self: Pick<ServerIdentity, 'name' | 'recoveries'>;
  /** With `--from-backup`: when that backup was taken. Absent until the backup has been read. */
  readonly savedAt?: string;
  /** All other known servers, also those that do not respond. */
  readonly peers: readonly Peer[];
  /** The copies of replicated volumes in this server's pool, or why they cannot be read. */
  readonly records: Readonly<PoolRecords> | string;
}

interface OutdatedPrimary {
  readonly claim: string;
  readonly successor: string;
}

/** The volumes for which `server` still has a writable copy, although another server has since become the primary. */
export function findOutdatedPrimaries(server: string, facts: DiskFacts): OutdatedPrimary[] {
  const { self, records, peers } = facts;
  const recoveries = listKnownRecoveries(facts);
  const pools = [{ name: self.name, records: typeof records === 'string' ? {} : records }, ...peers];
  const copies = pools.find(({ name }) => name === server)?.records ?? {};
  return Object.entries(copies).flatMap(([volume, copy]) => {
    const later = pools
      .flatMap((pool) => pool.records?.[volume] ?? [])
      .find((other) => supersedes(other, copy, recoveries));
    return copy.hasLive && later ? { claim: copy.owner?.claim ?? volume, successor: later.primary } : [];
  });
}

/** The servers to which a volume of this server has failed over, and that have not reported their volumes. They may still be booting. */
export function listSilentPrimaries(facts: DiskFacts): string[] {
  const successors = new Set(findOutdatedPrimaries(facts.self.name, facts).map(({ successor }) => successor));
  return facts.peers
    .filter(({ name, records }) => successors.has(name) && records === undefined)
    .map(({ name }) => name);
}

/** A backup may predate a change of a volume's primary. The pod then starts on the copy of whichever server rejoins first. */
export function adviseRejoinOrder(facts: DiskFacts): string[] {
  return facts.peers.flatMap(({ name }) =>
    findOutdatedPrimaries(name, facts)
      .filter(({ successor }) => successor !== facts.self.name && successor !== name)
      .map(
        ({ claim, successor }) =>
          `Afterwards, repair ${successor} before ${name}, unless ${successor} is lost. Otherwise the pod of ${claim} may start on the outdated data of ${name}.`,
      ),
  );
}

/** Warns if the backup predates the last recovery, even without peers: servers that this recovery has dropped may still rejoin. */
export function describeForgottenChoice(facts: DiskFacts): string[] {
  const { savedAt } = facts;
  const last = listKnownRecoveries(facts).at(-1);
  if (savedAt === undefined || last === undefined || Date.parse(savedAt) > Date.parse(last.time)) return [];
  return [
    `which copies of replicated volumes were in use after the recovery at ${last.time}, because the backup is older. ` +
      'A pod may start on a copy that was given up then. When the server with the data in use has rejoined, ' +
      'nestor status reports that data, and the command that returns to it',
  ];
}

/** A dry run does not mount the pool. The real run does, and may then refuse. */
export function describeMissingComparison({ records, peers }: DiskFacts): string[] {
  const others = peers.filter((peer) => Object.keys(peer.records ?? {}).length > 0).map(({ name }) => name);
  if (typeof records !== 'string' || others.length === 0) return [];
  return [
    `whether the replicated volumes are newer on ${others.join(' or ')}. A run that can read this server's pool refuses in that case`,
  ];
}

export function describeVolumes(facts: DiskFacts): Record<'keeps' | 'loses' | 'unknown', string[]> {
  const { self, records, peers } = facts;
  const { primary, standby } = listRoles(records, self.name);
  const keeps: string[] = [];
  const loses = findOutdatedPrimaries(self.name, facts).map(
    ({ claim, successor }) =>
      `the writes to ${claim} since it moved to ${successor}. Its pod starts here on the older data; ` +
      `after ${successor} has rejoined, nestor volume rollback returns to the newer data`,
  );
  const unknown = describeUnreadPool(records);
  for (const peer of peers)
    if (primary.length > 0 && peer.lineage !== undefined && peer.records === undefined)
      unknown.push(`whether ${peer.name} has newer data of ${primary.join(', ')}: it does not report its volumes`);
  if (primary.length > 0)
    keeps.push(`the replicated data of ${primary.join(', ')}, of which this server is the primary`);
  if (standby.length > 0)
    keeps.push(
      `the standby copies of ${standby.join(', ')}. Their pods wait until the primary rejoins, or until you promote the standby; nestor status then shows that command`,
    );
  if (primary.length + standby.length > 0 && peers.length > 0) {
    loses.push(
      'those writes to replicated volumes that only the dropped servers have. If a volume has continued here when they rejoin, ' +
        'those writes are kept aside in a snapshot',
    );
    unknown.push('which replicated volumes only the dropped servers have; nestor volume list shows them afterwards');
  }
  return { keeps, loses, unknown };
}

/** The cluster's recoveries, the oldest first. A peer may know more of them, if this server was down during the last one. */
function listKnownRecoveries({ self, peers }: DiskFacts): readonly Recovery[] {
  const lists = [self.recoveries ?? [], ...peers.map(({ lineage }) => lineage?.recoveries ?? [])];
  return lists.reduce((longest, list) => (list.length > longest.length ? list : longest));
}
