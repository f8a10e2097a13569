import { existsSync, realpathSync } from 'node:fs';
import { dirname, posix, relative, sep } from 'node:path';
import { execInPod } from '#client/streams';
import {
  ComposeError,
  digestOf,
  isWithin,
  labelValue,
  positionOf,
  type Project,
  type Service,
  throwAll,
  type WatchRule,
} from '#compose';
import { countOf, delay, pollUntil, UserError } from '#machinery';
import { holdHostMutex } from '#process';
import { commandOf, exitCodeOf } from '../attach/exec';
import { ServiceFailure } from '../state/observer';
import { type LivePod } from '../state/pod-state';
import { listRunningPods } from '../state/replicas';
import { servicesIn } from '../control/removal';
import { isWorkload } from '../state/project-objects';
import { syncedAnnotation } from '../state/revisions';
import { type Session } from '../state/session';
import { ReleaseFailure } from '../release/submit-release';
import { up, type UpSummary } from '../release/up';
import { type UpOptions, type UpRequest } from '../up/up-flags';
import { ContainerFiles } from './container-files';
import { type Owner, packFiles } from './file-archive';
import { WatchedFiles } from './watched-files';

/** An editor saves a file in several steps. */
const SETTLE_MS = 50;
/** How soon a new container gets the synced files, and an unreachable one is tried again. */
const CHECK_MS = 2000;
const PATHS_PER_COMMAND = 20;
/** Bounds the search for the paths of a batch that fail. */
const MAX_SINGLE_FAILURES = 20;

/** What `watch` has done. `up` follows the first start, and each rebuild and restart. */
export type WatchEvent =
  | ({ readonly event: 'up' } & UpSummary)
  | { readonly event: 'watching'; readonly services: readonly string[] }
  | { readonly event: 'synced'; readonly service: string; readonly pod?: string; readonly changes: number }
  | { readonly event: 'problem'; readonly service: string; readonly message: string };

interface WatchRequest {
  /** The services that the user has named. */
  readonly named: readonly string[];
  /** The result of `selectWatched`. */
  readonly watched: readonly string[];
  readonly startsServices: boolean;
  /** For the first start, which builds the images unless these flags have the key `build`. */
  readonly flags?: Partial<UpOptions>;
  /** Seconds. */
  readonly waitTimeout: number;
  readonly onEvent: (event: WatchEvent) => void;
  /** The text for an error after which watching goes on. */
  readonly describeError: (error: unknown) => string;
}

interface SyncedContainer {
  readonly pod: LivePod;
  readonly files: ContainerFiles;
  /** As in Docker, synced files belong to the container's user. */
  readonly user: Owner;
  /** The paths that the container still lacks. */
  readonly pending: Set<string>;
  /** Whether its workload has `syncedAnnotation`. */
  isMarked?: boolean;
}

/** The selected services that have rules under `develop.watch`. Throws if there are none, or if a rule is invalid. */
export function selectWatched(project: Project): string[] {
  const names = project.selected.filter((name) => project.services[name]?.develop?.watch?.length);
  if (names.length === 0) throw new UserError('none of the selected services has rules under develop.watch');
  throwAll(names.flatMap((name) => [...checkRules(name, project.services[name] ?? {})]));
  return names;
}

/** Starts the services, and applies the rules of `develop.watch` until the process is ended. The services then keep running. */
export async function watch(session: Session, project: Project, request: WatchRequest): Promise<void> {
  const { watched } = request;
  const lock = await holdHostMutex(
    `compose-watch-${digestOf([session.cluster.access.server, session.objects.namespace, watched])}`,
  );
  if (lock === undefined) throw new UserError(`another nestor compose watch already runs for ${watched.join(', ')}`);
  try {
    // Watching starts first, so that no change during the build is lost.
    const services = new WatchedProject(project, session, request);
    const watchers = watched.map((name) => new ServiceWatcher(name, services, session, request));
    if (request.startsServices) await services.start();
    session.reporter.say('Watch enabled');
    request.onEvent({ event: 'watching', services: watched });
    await Promise.all(watchers.map((watcher) => watcher.run()));
  } finally {
    await lock.release();
  }
}

function* checkRules(name: string, { develop, build }: Service): Generator<ComposeError> {
  for (const rule of develop?.watch ?? []) {
    const { action, target = '', path } = rule;
    const error = (problem: string) => new ComposeError(positionOf(rule), `services.${name}.develop.watch: ${problem}`);
    if (action === 'rebuild' && build === undefined) yield error('rebuild needs the key build in the service');
    if (action.startsWith('sync') && target === '') yield error(`${action} needs the key target`);
    if (action === 'sync+exec' && rule.exec === undefined) yield error('sync+exec needs the key exec');
    if (!existsSync(dirname(path))) yield error(`${dirname(path)} does not exist`);
  }
}

/** Runs `up` for the watchers. */
class WatchedProject {
  /** Whether a service has failed in the last start of the whole project, so that its dependents may be missing. */
  private isIncomplete = false;

  constructor(
    /** With the mounts that the watchers have added. */
    public current: Project,
    private readonly session: Session,
    private readonly request: WatchRequest,
  ) {}

  /** Reports a service that fails, because the user's next change may correct it. Any other error ends the command, as in Docker. */
  async start(flags: Partial<UpOptions> = { build: true, ...this.request.flags }): Promise<void> {
    const { named, watched, onEvent, describeError } = this.request;
    try {
      await this.up({ ...flags, named });
    } catch (error) {
      if (!(error instanceof ServiceFailure || error instanceof ReleaseFailure)) throw error;
      this.isIncomplete = true;
      const message = describeError(error);
      this.session.reporter.sayProblem(`${message}\nThe next change starts the services again.`);
      const failed = error instanceof ServiceFailure && error.services.length > 0 ? error.services : watched;
      for (const service of failed) onEvent({ event: 'problem', service, message });
    }
  }

  /** Starts the services that a failure has held up. */
  async complete(): Promise<void> {
    if (!this.isIncomplete) return;
    this.isIncomplete = false;
    await this.start({ deps: this.request.flags?.deps }).catch((error: unknown) => {
      this.isIncomplete = true;
      throw error;
    });
  }

  /** Flags that describe the project hold for each `up`. Flags for a single act, such as `--force-recreate`, must be in `flags`. */
  async up(flags: Omit<UpRequest, 'waitTimeout'>): Promise<void> {
    const { waitTimeout, onEvent, flags: { scale, accept, yes } = {} } = this.request;
    const request = { scale, accept, yes, ...flags, waitTimeout, detach: true };
    const summary = await up(this.session, this.current, request);
    onEvent({ event: 'up', ...summary });
  }
}

/** Applies the changes of one service, one batch at a time. */
class ServiceWatcher {
  private readonly sources: WatchedFiles[];
  /** By path in the container: the file on this machine, or undefined for a deleted one. */
  private readonly synced = new Map<string, string | undefined>();
  /** By container ID. */
  private containers = new Map<string, SyncedContainer>();
  /** The rules whose action has yet to follow their change. */
  private readonly triggered = new Set<WatchedFiles>();
  private hasEvents = false;
  private lastProblem?: string;

  constructor(
    private readonly name: string,
    private readonly project: WatchedProject,
    private readonly session: Session,
    private readonly request: WatchRequest,
  ) {
    const build = this.service.build && { context: project.current.directory, ...this.service.build };
    const onEvent = (error?: Error): void => {
      if (error) this.report(error);
      else this.hasEvents = true;
    };
    this.sources = (this.service.develop?.watch ?? []).map((rule) => new WatchedFiles(rule, build, onEvent));
    for (const source of this.sources) {
      // The image's directories keep their owners.
      const files = source.takeChanges().filter((path) => !source.isDirectory(path));
      if (source.rule.initial_sync === true) this.queue(source, files);
    }
  }

  private get service(): Service {
    return this.project.current.services[this.name] ?? {};
  }

  async run(): Promise<never> {
    const { clock } = this.session.objects;
    for (;;) {
      this.hasEvents = false;
      await this.applyChanges().catch((error: unknown) => this.report(error));
      await pollUntil(clock, { timeoutMs: CHECK_MS, intervalMs: SETTLE_MS }, () => this.hasEvents);
      await delay(clock, SETTLE_MS);
    }
  }

  private report(error: unknown): void {
    const problem = this.request.describeError(error);
    if (problem === this.lastProblem) return;
    this.lastProblem = problem;
    this.session.reporter.sayProblem(`Service ${this.name} is not up to date: ${problem}`);
    this.request.onEvent({ event: 'problem', service: this.name, message: problem });
  }

  private async applyChanges(): Promise<void> {
    let hasChanges = false;
    for (const source of this.sources) {
      const changes = source.takeChanges();
      if (changes.length === 0) continue;
      hasChanges = true;
      this.lastProblem = undefined;
      if (source.rule.action === 'sync+restart') this.keepAcrossRestart(source);
      this.triggered.add(source);
      this.queue(source, changes);
    }
    const rules = [...this.triggered].map(({ rule }) => rule);
    const isRebuilt = rules.some(({ action }) => action === 'rebuild');
    if (!isRebuilt) await this.sync();
    this.triggered.clear();
    // The change may repair a service that has crashed.
    const isDown = hasChanges && !isRebuilt && this.containers.size === 0;
    const isRestarted = rules.some(({ action }) => action.endsWith('restart'));
    if (isRebuilt || isRestarted || isDown) await this.replace(isRebuilt, isRestarted);
    for (const { action, exec } of rules) if (action === 'sync+exec' && exec !== undefined) await this.runHook(exec);
    if (hasChanges) await this.project.complete();
  }

  private queue(source: WatchedFiles, paths: readonly string[]): void {
    const { rule } = source;
    for (const path of rule.action.startsWith('sync') ? paths : []) {
      const target = posix.resolve('/', rule.target ?? '', relative(rule.path, path).replaceAll(sep, '/'));
      // The target directory keeps its owner and mode.
      if (target === '/' || (path === rule.path && source.isDirectory(path))) continue;
      const file = source.has(path) ? path : undefined;
      this.synced.set(target, file === rule.path ? realpathSync(file) : file);
      for (const { pending } of this.containers.values()) pending.add(target);
    }
  }

  private mountTypeAt(path: string): string | undefined {
    const mounts = (this.service.volumes ?? []).filter(({ target }) => isWithin(path, target, '/'));
    return mounts.sort((a, b) => b.target.length - a.target.length)[0]?.type;
  }

  /** A restarted container starts from its image. So files that are neither in a volume nor in a build are mounted. */
  private keepAcrossRestart(source: WatchedFiles): void {
    const { path } = source.rule;
    const target = posix.resolve('/', source.rule.target ?? '');
    const { build, volumes = [] } = this.service;
    const { current } = this.project;
    const isBuilt = build && source.isDirectory(path) && isWithin(path, build.context ?? current.directory);
    if (isBuilt || !source.has(path) || this.mountTypeAt(target) !== undefined) return;
    const service: Service = {
      ...this.service,
      volumes: [...volumes, { type: 'bind', source: path, target, read_only: true }],
    };
    this.project.current = { ...current, services: { ...current.services, [this.name]: service } };
  }

  private async replace(isRebuilt: boolean, forceRecreate: boolean): Promise<void> {
    const { name, service } = this;
    const hasOutdatedImage = [...this.synced.keys()].some((path) => this.mountTypeAt(path) === undefined);
    const build = service.build !== undefined && (isRebuilt || hasOutdatedImage);
    this.session.reporter.say(`${build ? 'Rebuilding' : 'Restarting'} service "${name}" after changes were detected`);
    await this.project.up({ named: [name], deps: false, build, keepsImages: !build, forceRecreate });
    await this.sync();
  }

  private async open(pod: LivePod): Promise<SyncedContainer> {
    const files = await ContainerFiles.open(this.session, pod);
    const isSynced = this.sources.some(({ rule }) => rule.action.startsWith('sync'));
    // An image that is only rebuilt need not have a shell.
    const user = isSynced ? await files.readUser() : { uid: 0, gid: 0 };
    return { pod, files, user, pending: new Set(this.synced.keys()) };
  }

  private async sync(): Promise<void> {
    const current: typeof this.containers = new Map();
    for (const pod of await listRunningPods(this.session.objects, this.name)) {
      const id = pod.status?.containerStatuses?.[0]?.containerID ?? '';
      current.set(id, this.containers.get(id) ?? (await this.open(pod)));
    }
    this.containers = current;
    for (const container of current.values()) {
      // Writing to a bind mount would change the user's own files.
      const paths = [...container.pending].filter((path) => this.mountTypeAt(path) !== 'bind').sort();
      if (paths.some((path) => this.mountTypeAt(path) === undefined)) await this.markSynced(container);
      const failed: string[] = [];
      await this.writeOrSplit(container, paths, failed);
      const count = paths.length - failed.length;
      container.pending.clear();
      if (count === 0) continue;
      this.session.reporter.say(`Synced ${countOf(count, 'change')} to service "${this.name}"`);
      this.request.onEvent({ event: 'synced', service: this.name, pod: container.pod.metadata?.name, changes: count });
    }
  }

  /** On a shared cluster, a release must run exactly its images. So the next `up` or `rollback` replaces these containers. */
  private async markSynced(container: SyncedContainer): Promise<void> {
    const { cluster, objects } = this.session;
    if (cluster.local?.isServer === false || container.isMarked) return;
    const own = (await objects.owned()).filter(
      (one) => isWorkload(one) && servicesIn(one).includes(labelValue(this.name)),
    );
    for (const workload of own)
      await objects.patch(workload, { metadata: { annotations: { [syncedAnnotation]: 'true' } } });
    container.isMarked = true;
  }

  /** Halves a batch that fails, so that one path holds up no other. Rejects only if the container cannot be reached. */
  private async writeOrSplit(container: SyncedContainer, paths: readonly string[], failed: string[]): Promise<void> {
    try {
      await this.write(container, paths);
    } catch (error) {
      if (paths.length > 1 && failed.length < MAX_SINGLE_FAILURES) {
        const middle = Math.floor(paths.length / 2);
        await this.writeOrSplit(container, paths.slice(0, middle), failed);
        return this.writeOrSplit(container, paths.slice(middle), failed);
      }
      await container.files.isDirectory('/');
      for (const path of paths) failed.push(path);
      const what = this.session.reporter.escape(paths.length === 1 ? paths.join() : `${paths[0]} to ${paths.at(-1)}`);
      this.report(new UserError(`skipping ${what} until the next save: ${this.request.describeError(error)}`));
    }
  }

  private async write({ files, user }: SyncedContainer, paths: readonly string[]): Promise<void> {
    const holdsMount = (path: string) => this.service.volumes?.some(({ target }) => isWithin(target, path, '/'));
    const gone = new Set(paths.filter((path) => this.synced.get(path) === undefined && !holdsMount(path)));
    const roots = [...gone].filter((path) => !gone.has(posix.dirname(path)));
    while (roots.length > 0) await files.run(['rm', '-rf', ...roots.splice(0, PATHS_PER_COMMAND)]);
    const written = paths
      .map((path) => [path.slice(1), this.synced.get(path) ?? ''] as const)
      .filter(([, file]) => file !== '');
    if (written.length > 0) await files.extract('/', packFiles(written, user));
  }

  private async runHook({
    command: words,
    user,
    working_dir: workdir,
    environment = {},
  }: NonNullable<WatchRule['exec']>): Promise<void> {
    const env = Object.entries(environment).map(([key, value]) => (value === null ? key : `${key}=${value}`));
    const request = {
      command: commandOf(words, { user, workdir, env }, this.session.source.env),
      stdout: this.session.reporter.stdout,
      stderr: this.session.reporter.stderr,
    };
    for (const { pod } of this.containers.values()) {
      const container = pod.spec?.containers[0]?.name ?? '';
      const exitCode = exitCodeOf(await execInPod(this.session.cluster.access, pod, { container, ...request }));
      if (exitCode !== 0) throw new UserError(`${words[0]} exited with code ${exitCode}`);
    }
  }
}
