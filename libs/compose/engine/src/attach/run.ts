import { Readable } from 'node:stream';
import { execInPod } from '#client/streams';
import { dependenciesOf, networkOwnerOf, type Project } from '#compose';
import { delay, errorMessage, formatDuration, type Status, UserError } from '#machinery';
import { isPodTerminal } from '#pods';
import { hasExited, signalRequest } from '../control/workload-control';
import { type Observer } from '../state/observer';
import { type LivePod, podStateOf } from '../state/pod-state';
import { type LiveObject } from '../state/project-objects';
import { failureOf } from '../state/service-state';
import { type Session } from '../state/session';
import { startProject } from '../release/up';
import { LogPrinter } from './logs';
import { createOneOffPod, type RunOptions, withOneOff } from './one-off';
import { INTERRUPTED } from './wait';

const POLL_MS = { first: 20, longest: 500 };

interface AwaitedJob {
  readonly name: string;
  readonly project: Project;
}

/** The user's side of a one-off container. */
export interface RunTerminal {
  /** Connects the user's streams to the container. Resolves like `execInPod`. */
  attach(pod: LivePod, signal: AbortSignal): Promise<Status | undefined>;
  /** Registers what to call with the user's signals, and returns a function that unregisters it. */
  onSignal(forward: (signal: NodeJS.Signals) => void): () => void;
}

/**
 * Starts the dependencies of a service or job, runs the jobs among them to their end, and runs a new container of it. With `detach`, the result has no exit code once the container runs.
 * @param project the result of `withOneOff`
 */
export async function runOnce(
  session: Session,
  project: Project,
  name: string,
  options: RunOptions & { readonly waitTimeout: number },
  terminal: RunTerminal,
): Promise<{ podName: string; exitCode?: number }> {
  for (const job of options.deps === false ? [] : listAwaitedJobs(project, name, session))
    await runAwaitedJob(session, job, options, terminal);
  const run = await startRun(session, project, name, options, terminal);
  return { podName: run.podName, exitCode: await run.run(options) };
}

/** The jobs that `name` depends on, directly or not, in order. Each has the project in which it runs once. */
function listAwaitedJobs(project: Project, name: string, { source }: Session): AwaitedJob[] {
  const jobs = withDependencies(project, name).filter((one) => one !== name && project.services[one]?.triggers);
  return jobs.map((job) => {
    const own = { ...project, selected: withDependencies(project, job) };
    return { name: job, project: withOneOff(own, job, [], { detach: true, hasTerminal: false }, source) };
  });
}

/** Services that share a network come with its owner. */
function withDependencies({ services, selected }: Project, name: string): string[] {
  const needed = new Set([name]);
  for (const one of needed) {
    for (const other of Object.keys(dependenciesOf(services[one] ?? {}))) needed.add(other);
    for (const other of selected) if (networkOwnerOf(services, other) === one) needed.add(other);
  }
  return selected.filter((one) => needed.has(one));
}

/** A job that fails keeps its pod, for its log. */
async function runAwaitedJob(
  session: Session,
  { name, project }: AwaitedJob,
  options: RunOptions & { readonly waitTimeout: number },
  terminal: RunTerminal,
): Promise<void> {
  const run = await startRun(session, project, name, { ...options, detach: true }, terminal);
  const exitCode = await run.complete();
  if (exitCode === 0) return session.reporter.say(`Job ${name} has completed`);
  const log = `kubectl -n ${session.objects.namespace} logs ${run.podName}`;
  throw new UserError(
    `the job ${name} exited with code ${exitCode}, so nothing that depends on it has run; see ${log}`,
  );
}

async function startRun(
  session: Session,
  project: Project,
  name: string,
  options: RunOptions & { readonly waitTimeout: number },
  terminal: RunTerminal,
): Promise<OneOffRun> {
  // The other jobs have had their runs.
  const selected = project.selected.filter((one) => project.services[one]?.triggers === undefined);
  const { services, pins, observer } = await startProject(
    session,
    { ...project, selected },
    {
      ...options,
      named: [name],
      oneOff: name,
    },
  );
  const service = services.find((one) => one.name === name);
  if (service === undefined) throw new Error(`the plan of ${project.name} lacks the service ${name}`);
  const pod = await createOneOffPod(service, pins, session.objects, options.detach !== true);
  return new OneOffRun(pod, session, observer, terminal);
}

class OneOffRun {
  private readonly abort = new AbortController();
  private hasStarted = false;
  private signals = 0;

  constructor(
    private readonly pod: LivePod & LiveObject,
    private readonly session: Session,
    private readonly observer: Observer,
    private readonly terminal: RunTerminal,
  ) {}

  get podName(): string {
    return this.pod.metadata?.name ?? '';
  }

  /** Waits for the end without connecting to the container, and removes the pod if it has succeeded. */
  async complete(): Promise<number> {
    try {
      await this.waitForStart();
      const exitCode = await this.waitForExit();
      if (exitCode === 0) await this.session.objects.delete([this.pod]);
      return exitCode;
    } finally {
      if (!this.hasStarted) await this.session.objects.delete([this.pod]);
    }
  }

  async run(options: RunOptions): Promise<number | undefined> {
    const stopForwarding = this.terminal.onSignal((signal) => void this.forward(signal));
    try {
      if (options.detach !== true) return await this.attach();
      await this.waitForStart();
      return undefined;
    } catch (error) {
      if (this.abort.signal.aborted) return INTERRUPTED;
      throw error;
    } finally {
      stopForwarding();
      const isRemoved = !this.hasStarted || this.abort.signal.aborted || (options.rm && options.detach !== true);
      this.abort.abort();
      if (isRemoved) await this.session.objects.delete([this.pod]);
    }
  }

  /** A process with PID 1 may ignore signals, so the third SIGINT or SIGTERM removes the pod. */
  private async forward(signal: NodeJS.Signals): Promise<void> {
    const { objects, reporter } = this.session;
    if (signal === 'SIGINT' || signal === 'SIGTERM') this.signals += 1;
    if (this.signals === 3) return this.abort.abort();
    try {
      // The container may have started since the last poll.
      const pod = await objects.find('Pod', this.pod.metadata?.name);
      if (podStateOf(pod ?? {}, 0).state === 'created') return this.abort.abort();
      await objects.patch(this.pod, { metadata: { annotations: signalRequest(signal, [this.pod]) } });
    } catch (error) {
      reporter.sayProblem(`Cannot send ${signal}: ${errorMessage(error)}`);
    }
  }

  private async attach(): Promise<number> {
    // The node accepts the connection as soon as it knows the pod.
    await this.waitFor(({ status }) => status?.startTime !== undefined);
    const [result] = await Promise.all([this.terminal.attach(this.pod, this.abort.signal), this.waitForStart()]);
    if (result === undefined) throw new UserError('the connection closed before the command had ended');
    if (result.status !== 'Success') await this.followLog(result.message);
    return this.waitForExit();
  }

  private async waitForExit(): Promise<number> {
    const limit = this.pod.spec?.activeDeadlineSeconds;
    // The pod's phase follows only when its sandbox has stopped. Only the phase tells whether the time limit has ended it.
    const ended = await this.waitFor((pod) =>
      limit === undefined ? hasExited(pod) || podStateOf(pod, 0).exitCode !== undefined : isPodTerminal(pod),
    );
    if (limit !== undefined && ended.status?.reason === 'DeadlineExceeded')
      throw new UserError(
        `${this.podName} was stopped after ${formatDuration(limit * 1000)}; x-nestor.max_duration allows more`,
      );
    return podStateOf(ended, 0).exitCode ?? 1;
  }

  /** For kubelets and older nodes, which do not wait for the client. */
  private async followLog(reason?: string): Promise<void> {
    const { session, pod } = this;
    this.session.reporter.sayProblem(`Note: the command gets no input, and this is its log: ${reason}`);
    const emptyInput = {
      container: pod.spec?.containers[0]?.name ?? '',
      stdin: Readable.from([]),
      stderr: session.reporter.stderr,
    };
    const printer = new LogPrinter(session, { follow: true, logPrefix: false }, []);
    this.abort.signal.addEventListener('abort', () => printer.stop());
    await Promise.all([
      execInPod(session.cluster.access, pod, { ...emptyInput, signal: this.abort.signal }),
      printer.print({ service: 'run', index: 1, pod }, undefined),
    ]);
  }

  private async waitForStart(): Promise<void> {
    const { status } = await this.waitFor((pod) => podStateOf(pod, 0).state !== 'created');
    const { running, terminated, waiting } = status?.containerStatuses?.[0]?.state ?? {};
    if (!(running ?? terminated) || /StartError|ContainerCannotRun/.test(terminated?.reason ?? ''))
      throw new UserError(
        `the command cannot start: ${terminated?.message ?? waiting?.message ?? status?.message ?? 'its pod has ended'}`,
      );
    this.hasStarted = true;
  }

  private async waitFor(isReached: (pod: LivePod) => boolean): Promise<LivePod> {
    const { uid, name } = this.pod.metadata ?? {};
    let pauseMs = POLL_MS.first;
    for (;;) {
      const observation = await this.observer.observe();
      const pod = observation.pods.find(({ metadata }) => metadata?.uid === uid);
      if (pod === undefined) throw new UserError(`the pod ${name} was deleted`);
      if (isReached(pod)) return pod;
      const failure = this.hasStarted ? undefined : (failureOf(pod, observation) ?? this.observer.timeout);
      if (failure !== undefined)
        throw await this.observer.explain([{ object: this.pod, message: `${name} ${failure}` }]);
      await delay(this.session.objects.clock, pauseMs, this.abort.signal);
      pauseMs = Math.min(pauseMs * 1.1, POLL_MS.longest);
    }
  }
}
