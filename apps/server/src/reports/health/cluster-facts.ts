import { join } from 'node:path';
import { type ServerDirectory } from '#cluster';
import { type ServerStatus } from '#servers-api/operations';
import { type BackupState } from '../../backups/backup-state';
import { type Observations } from './observations';

/** The observations of a cluster, with the conclusions that several kinds of problems need. */
export class ClusterFacts {
  /** Of the servers that respond. */
  readonly reports: readonly ServerStatus[];
  readonly hasLeader: boolean;
  /** The names of the servers whose store is damaged. */
  readonly damaged: readonly string[];

  constructor(
    readonly seen: Observations,
    readonly directory: ServerDirectory,
  ) {
    this.reports = seen.servers.filter((server): server is ServerStatus => !('error' in server));
    this.hasLeader = [...seen.members.values()].some(({ leader }) => leader !== 0n);
    this.damaged = this.reports
      .filter(({ sections }) => Object.values(sections).some(({ isStoreDamaged }) => isStoreDamaged))
      .map(({ name }) => name);
  }

  /** Whether the server reports a process as starting, which is a problem of its own: the named process, or any. */
  isStarting(machine: string, process?: string): boolean {
    const { processes = [] } = this.findReport(machine) ?? {};
    return processes.some(
      ({ name, problem, isStarting }) => isStarting && problem !== undefined && name === (process ?? name),
    );
  }

  /** Whether the server that has asked is no longer in the cluster, because a recovery has dropped it or it was removed. */
  isSelfOutside(): boolean {
    const { causes = [] } = this.findReport(this.seen.self)?.sections['membership'] ?? {};
    return causes.some(({ id }) => id === 'server-stood-down' || id === 'server-removed');
  }

  /** The parameters of the step that reads the log of a process. */
  describeLog(process: string, machine = this.seen.self): { machine: string; logFile: string } {
    const { logs = this.directory.logs } = this.findReport(machine) ?? {};
    return { machine, logFile: join(logs, `${process}.log`) };
  }

  /**
   * The URL of the last backup, for a restore command that the status suggests. Returns the placeholder `<backup>` if the last backup
   * is unknown, is on the disk of an unreachable server, or lacks the volume of one of these PVCs.
   */
  findLastBackup(claims: readonly string[]): string {
    const states = this.reports.map((report) => readBackups(report, 'backup'));
    if (states.some(({ mayLackBackups }) => mayLackBackups)) return '<backup>';
    const { last } = states.find((state) => state.last) ?? {};
    const isReachable = last !== undefined && (last.url.includes('://') || this.findReport(last.server) !== undefined);
    const isLacking = claims.some((claim) => last?.missingVolumes.some((text) => text.startsWith(`${claim} on `)));
    const { volumes = [] } = 'error' in this.seen.api ? {} : this.seen.api;
    const isTooOld = volumes.some(
      ({ claim = '', isBound, createdAt = '' }) =>
        isBound && claims.includes(claim) && Date.parse(createdAt) > Date.parse(last?.createdAt ?? ''),
    );
    return isReachable && !isLacking && !isTooOld ? last.url : '<backup>';
  }

  /** The server with the newest backup of the store. Without one, it is any server that responds. */
  findLastStoreBackup(): { backupHolder: string; storeBackup: string } {
    const [newest] = this.reports
      .flatMap((report) => readBackups(report, 'store-backup').last ?? [])
      .sort((a, b) => b.createdAt.localeCompare(a.createdAt));
    return { backupHolder: newest?.server ?? this.seen.self, storeBackup: newest?.url ?? '<backup>' };
  }

  private findReport(machine: string): ServerStatus | undefined {
    return this.reports.find(({ name }) => name === machine);
  }
}

function readBackups({ sections }: ServerStatus, section: 'backup' | 'store-backup'): BackupState {
  return (sections[section]?.details as BackupState | undefined) ?? {};
}
