import { compareVersions, describeVolumes } from '#cluster';
import { type Plan, type Refusal, refuse } from '#plans';
import { type BackupManifest } from '#snapshot';

/** What is known before the backup is read. */
export interface TargetFacts {
  /** Paths. */
  readonly localVolumes: readonly string[];
  /** The path of a `cluster.yaml` that the machine has already. */
  readonly configFile?: string;
  /** `--node-name`, or else the host name. */
  readonly name: string;
  readonly isNameGiven: boolean;
  /** Of the installed Nestor. */
  readonly version: string;
}

export interface RestoreFacts extends TargetFacts {
  readonly backup: BackupManifest;
  /** When the backup was taken. */
  readonly savedAt: string;
  /** The address that the server gets. */
  readonly address: string;
  /** The server that took the backup. */
  readonly author: string;
  /** Each text continues a sentence that begins with the backup. */
  readonly gaps: readonly string[];
}

/** Makes an empty machine the first server of the cluster in a backup. It deletes nothing. */
export interface RestorePlan extends Plan {
  readonly kind: 'restore';
  readonly name: string;
  /** The other servers and the workers of the backup. This server holds their volumes until they join. */
  readonly others: readonly string[];
  readonly workers: readonly string[];
  readonly keeps: readonly string[];
  readonly loses: readonly string[];
  /** What the plan could not find out. */
  readonly unknown: readonly string[];
}

export type RestoreRefusal = Refusal<'has-volumes' | 'has-settings' | 'no-such-server' | 'newer-backup'>;

/** The refusals that do not depend on the backup, which can take hours to read. */
export function checkTarget({ localVolumes, configFile }: TargetFacts): RestoreRefusal | undefined {
  if (localVolumes.length > 0)
    return refuse(
      'has-volumes',
      `a restore does not overwrite the local volumes ${describeVolumes(localVolumes)}; move or delete them first`,
    );
  if (configFile === undefined) return undefined;
  return refuse('has-settings', `${configFile} exists, but a restored server gets the backup's; remove the file`);
}

export function planRestore(facts: RestoreFacts): RestorePlan | RestoreRefusal {
  const refusal = checkTarget(facts);
  if (refusal !== undefined) return refusal;
  const { servers, workers = [], volumes, version } = facts.backup;
  // Volumes are bound to the names of servers. Without a name, this machine replaces its namesake, or the server that took the backup.
  const name = servers.includes(facts.name) ? facts.name : facts.author;
  if (facts.isNameGiven && name !== facts.name)
    return refuse(
      'no-such-server',
      `the backup has no server ${facts.name}; --node-name must be one of ${servers.join(', ')}`,
    );
  if (compareVersions(version, facts.version) > 0)
    return refuse(
      'newer-backup',
      `the backup was written by Nestor ${version}, and this is ${facts.version}; install that version`,
    );
  const others = servers.filter((server) => server !== name);
  const keeps = [name, ...others, ...workers].flatMap((machine) => {
    const claims = volumes.filter(({ node }) => node === machine).map((volume) => volume.claim ?? volume.name);
    const place = machine === name ? `on ${name}` : `held here until ${machine} joins`;
    return claims.length === 0 ? [] : `the volumes of ${claims.join(', ')}, ${place}`;
  });
  const loses = ['all changes after the backup', ...facts.gaps.map((gap) => `the backup ${gap}`)];
  if (volumes.some(({ isReplicated }) => isReplicated))
    loses.push('the snapshots of replicated volumes, which no backup has. Standbys are built anew');
  const unknown = ['whether servers of the original cluster still run; switch them off first'];
  return {
    kind: 'restore',
    lines: [`This restores the cluster of ${facts.savedAt} as the server ${name} at ${facts.address}.`],
    name,
    others,
    workers,
    keeps: ['the objects, keys and settings', ...keeps],
    loses,
    unknown,
  };
}
