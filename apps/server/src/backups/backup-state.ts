import { stat } from 'node:fs/promises';
import { clusterRef, createProblem, type Problem, quote } from '#diagnosis';
import {
  type CronSchedule,
  errorMessage,
  formatTime,
  localZone,
  nextRun,
  parseCronSchedule,
  UserError,
} from '#machinery';
import { backupState, type BackupSummary } from '#servers-api';
import { type ClusterVolume } from '#servers-api/operations';
import { type KeyValueStore } from '#store';
import { type ClusterConfig } from '../../../composition';
import { type LocalServer } from '../machine/local-server';
import { type ModuleStatus } from '../machine/module-status';
import { storeKeyOf } from '../machine/store-lock';
import { describeGaps } from './backup-catalog';
import { type DamageReport, readDamageReport } from './damage-report';
import { isResticLocation } from './open-location';
import { type ReadCycle } from './restic/read-cycle';

/** What all servers know about backups. Written under the lock of backups. */
export interface BackupState {
  readonly last?: BackupSummary;
  /** True if `last` may be outdated: `recover --from-backup` has restored an old copy of the store, which does not list later backups. Computed by `readState`. */
  readonly mayLackBackups?: boolean;
  /** Whether `last` has gone to a `backupLocation` on the disk of its server's data directory. */
  readonly isOnOwnDisk?: boolean;
  /** A later backup that has not succeeded. It has no `error` while it runs, or if its process was killed. */
  readonly attempt?: {
    readonly server: string;
    readonly startedAt: number;
    readonly error?: string;
    /** The error is that the restic repository is locked. */ readonly isLocked?: boolean;
    /** The backup was told to stop, for example with Ctrl-C. */
    readonly isInterrupted?: boolean;
  };
  /** The names of failed and killed backups, whose files may exist. The next complete backup deletes them. */
  readonly unverified?: readonly string[];
  /** The state of the restic repository that `backupLocation` names now. */
  readonly repository?: RepositoryState;
}

/** The fields of `BackupState` that a running backup updates. They are saved whether it succeeds or fails. */
export interface BackupProgress {
  last: BackupState['last'];
  repository: BackupState['repository'];
  readonly unverified: string[];
}

export interface RepositoryState {
  readonly location: string;
  readonly cycle?: ReadCycle;
  /** restic's error message, if the last `restic check` or a restore found damaged data. */
  readonly damage?: string;
  /** Set if a restore found the damage. `unchecked`: the next backup reads the whole repository. `confirmed`: that read failed too, so all further backups here count as incomplete. */
  readonly reportedDamage?: 'unchecked' | 'confirmed';
  /** Snapshots have been forgotten since the last prune. */
  readonly hasUnusedData?: boolean;
  readonly prunedAt?: number;
  /** The damaged repository that this one replaces, until its backups have been copied. */
  readonly predecessor?: Predecessor;
  /** The damaged repository that has backups which could not be copied, and when that was found. */
  readonly uncopied?: { readonly location: string; readonly foundAt: number };
}

export interface Predecessor {
  readonly location: string;
  /** Where copying resumes. It goes from the newest backup to the oldest, and has tried all that were created at or after this time. */
  readonly copiedDownTo?: string;
}

/** The `details` of the section `backup` in a server's status. */
export interface BackupDetails extends BackupState {
  /** When the next backup is due. Null without a schedule. Version 0.3.0 omits it. */
  readonly nextAt?: string | null;
}

type ScheduleKey = 'backupSchedule' | 'storeBackupSchedule';

export interface Schedule {
  readonly times: CronSchedule;
  /** The schedule counts from this time until there is a backup. */
  readonly since: number;
}

/** The wait before a failed backup is tried again, and the time after which a backup that is due counts as overdue. */
const GRACE_MS = 3_600_000;
const DAY_MS = 86_400_000;
const SHOW_UNCOPIED_MS = 30 * DAY_MS;

export async function readState(store: KeyValueStore, server: LocalServer): Promise<BackupState> {
  const [found] = (await store.range({ key: storeKeyOf(server, 'backups') })).kvs;
  const state = found === undefined ? {} : (JSON.parse(Buffer.from(found.value).toString()) as BackupState);
  // The store in a backup has that very backup as running. After a recovery from it, it must count neither as failed nor as unverified.
  const recoveredAt = Date.parse(server.self.recoveries?.at(-1)?.time ?? '');
  const isFromBefore = state.attempt?.error === undefined && (state.attempt?.startedAt ?? Infinity) < recoveredAt;
  const { backupLocation } = server.config.options;
  const report = isResticLocation(backupLocation ?? '') ? await readDamageReport(store, server) : undefined;
  const repository = stateAt(backupLocation, withReport(state.repository, report));
  const valid = isFromBefore ? { last: state.last, isOnOwnDisk: state.isOnOwnDisk } : state;
  const lastAt = state.last === undefined ? 0 : Date.parse(state.last.createdAt);
  const mayLackBackups = server.self.recoveries?.some(
    ({ isFromBackup, time }) => isFromBackup && Date.parse(time) > lastAt,
  );
  return { ...valid, repository, ...(mayLackBackups && { mayLackBackups }) };
}

function withReport(
  stored: RepositoryState | undefined,
  report: DamageReport | undefined,
): RepositoryState | undefined {
  if (report === undefined || (stored ?? report).location !== report.location) return stored;
  return { reportedDamage: 'unchecked', ...stored, location: report.location, damage: stored?.damage ?? report.error };
}

/** Discards the stored state if `backupLocation` has changed. A damaged earlier repository is remembered as the predecessor, so that its backups get copied. */
function stateAt(location: string | undefined, stored: RepositoryState | undefined): RepositoryState | undefined {
  if (location === undefined || stored === undefined) return undefined;
  if (stored.location === location) return stored;
  // If the first backups in a new repository fail, its user may choose yet another one.
  const damaged = stored.damage === undefined ? stored.predecessor?.location : stored.location;
  return damaged === undefined || damaged === location ? undefined : { location, predecessor: { location: damaged } };
}

/** The error for a restic repository that no longer exists, although this cluster had backups in it. */
export function vanishedRepositoryError(location: string): UserError {
  return new UserError(
    `the restic repository ${location}, which had this cluster's backups, is gone. Check that its file system is mounted, or that the endpoint is right. If it is lost, set backupLocation to a new folder, or run restic init for this one`,
  );
}

export async function writeState(store: KeyValueStore, server: LocalServer, state: BackupState): Promise<void> {
  await store.put({ key: storeKeyOf(server, 'backups'), value: Buffer.from(JSON.stringify(state)) });
}

/** Undefined if this server takes no scheduled backups. Throws a UserError if the schedule is invalid. */
export async function scheduleOf({ directory, config }: LocalServer, key?: ScheduleKey): Promise<Schedule | undefined> {
  const { mtimeMs: since } = await stat(directory.configFile);
  const times = timesOf(config, directory.configFile, since, key);
  return times && { times, since };
}

/** Throws a UserError if the schedule is invalid. `source` names the settings in that error. */
export function timesOf(
  { options }: ClusterConfig,
  source: string,
  since: number,
  key: ScheduleKey = 'backupSchedule',
): CronSchedule | undefined {
  const text = options[key] ?? (options.backupLocation === undefined ? 'off' : '0 3 * * *');
  if (text === 'off') return undefined;
  try {
    const times = parseCronSchedule(text);
    if (nextRun(times, since, localZone) === undefined) throw new Error('no day matches it');
    return times;
  } catch (error) {
    throw new UserError(`${key} in ${source} is invalid: ${errorMessage(error)}`);
  }
}

/** When the next backup is to start. After a downtime that is in the past, so one backup makes up for those that were missed. */
export function dueAt({ times, since }: Schedule, { last, attempt }: BackupState): number {
  const after = (time: number): number => nextRun(times, time, localZone) ?? Infinity;
  if (attempt !== undefined) return Math.min(after(attempt.startedAt), attempt.startedAt + GRACE_MS);
  return after(last === undefined ? since : Date.parse(last.createdAt));
}

/** What works now, but would not survive the loss of a machine. */
export function findBackupRisks({ last, isOnOwnDisk }: BackupState): Problem[] {
  if (last === undefined || !isOnOwnDisk) return [];
  return [
    createProblem('backup-on-own-disk', clusterRef('backups'), { machine: last.server }, { severity: 'warning' }),
  ];
}

/** For a cluster without a schedule. Volumes count after a day, so that a new cluster is healthy. */
export function describeUnsavedVolumes(
  volumes: readonly Pick<ClusterVolume, 'createdAt'>[],
  { last }: BackupState,
  now: number,
): Problem[] {
  const savedAt = last === undefined ? 0 : Date.parse(last.createdAt);
  const unsaved = volumes
    .map(({ createdAt = '' }) => Date.parse(createdAt))
    .filter((time) => time > savedAt && now - time > DAY_MS);
  if (unsaved.length === 0) return [];
  const params = { count: unsaved.length, total: volumes.length };
  return [createProblem('volumes-not-backed-up', clusterRef('backups'), params)];
}

/** @param isSwitchedOff `backupSchedule` is `off` */
export function describeState(
  state: BackupState,
  schedule: Schedule | undefined,
  isRunning: boolean,
  now: number,
  isSwitchedOff = false,
): ModuleStatus {
  const { last, attempt, repository } = state;
  const subject = clusterRef('backups');
  const lines = describeLastBackup(state);
  const { predecessor, uncopied } = repository ?? {};
  if (predecessor !== undefined)
    lines.push(
      `earlier backups are still in the damaged repository ${predecessor.location}; the next complete backup copies them`,
    );
  if (uncopied !== undefined && now - uncopied.foundAt < SHOW_UNCOPIED_MS)
    lines.push(`some earlier backups are only in the damaged repository ${uncopied.location}`);
  const problems: Problem[] = [];
  if (repository?.damage !== undefined) {
    const params = {
      newLocation: `${repository.location.replace(/\/+$/, '')}-${formatTime(now).slice(0, 10).replaceAll('-', '')}`,
    };
    problems.push(
      createProblem('backup-repository-damaged', subject, params, { evidence: quote('error', repository.damage) }),
    );
  } else if (last !== undefined && last.problems.length > 0 && !state.mayLackBackups) {
    const time = formatTime(Date.parse(last.createdAt));
    problems.push(
      createProblem('backup-incomplete', subject, { time }, { evidence: quote('error', ...last.problems) }),
    );
  }
  if (attempt !== undefined) {
    const params = { time: formatTime(attempt.startedAt), machine: attempt.server };
    const evidence = quote('error', attempt.error ?? 'it was interrupted');
    // An interruption does not mean that backups are broken.
    const isInterrupted = attempt.isInterrupted === true || attempt.error === undefined;
    const severity = isInterrupted && isRecentAndComplete(last, now) ? 'warning' : 'critical';
    if (isRunning) lines.push(`the backup of ${params.time} on ${params.machine} is running`);
    else
      problems.push(
        createProblem(attempt.isLocked ? 'backup-repository-locked' : 'backup-failed', subject, params, {
          severity,
          evidence,
        }),
      );
  }
  if (schedule === undefined) {
    const reason = isSwitchedOff ? 'backupSchedule is off' : 'run nestor server config set backupLocation=LOCATION';
    lines.push(`next backup: not scheduled; ${reason}`);
    return { lines, problems, details: { ...state, nextAt: null } satisfies BackupDetails };
  }
  const next = dueAt(schedule, state);
  if (!isRunning) {
    const expected = dueAt(schedule, { last });
    if (now > expected + GRACE_MS)
      problems.push(createProblem('backup-overdue', subject, { time: formatTime(expected) }));
    lines.push(`next backup: ${next > now ? formatTime(next) : 'due now'}`);
  }
  return { lines, problems, details: { ...state, nextAt: formatTime(next) } satisfies BackupDetails };
}

function isRecentAndComplete(last: BackupSummary | undefined, now: number): boolean {
  return last !== undefined && backupState(last) === 'verified' && now - Date.parse(last.createdAt) < DAY_MS;
}

function describeLastBackup({ last, mayLackBackups }: BackupState): string[] {
  if (mayLackBackups) return ['last backup: unknown since the recovery; nestor server backup list shows the backups'];
  if (last === undefined) return ['last backup: none'];
  return [
    `last backup: ${formatTime(Date.parse(last.createdAt))}, ${last.url} (by ${last.server}), ${backupState(last)}`,
    ...describeGaps(last).map((gap) => `the last backup ${gap}`),
    ...(last.namespaceProblems ?? []).map((problem) => `the last backup is incomplete: ${problem}`),
  ];
}
