import { Readable } from 'node:stream';
import { type ClusterAccess } from '#client';
import { execInPod } from '#client/streams';
import { findUnreadableFiles, loadProject, type ServicePlan } from '#compose';
import { delay, errorMessage, systemClock, UserError } from '#machinery';
import { ChildExit, reserveStandardOutput } from '#terminal';
import { withCluster } from './cluster';
import { runAttached, usesTerminal } from './exec';
import { LogPrinter } from './logs';
import { type Observer } from './observer';
import { createOneOffPod, type RunOptions, withOneOff } from './one-off';
import { projectOptionsOf, warningPrinter, withProjectErrors } from './options';
import { type LivePod, podStateOf } from './pod-state';
import { type LiveObject, type ProjectObjects } from './project-objects';
import { failureOf } from './service-state';
import { deploy } from './up';
import { withFlags } from './up-flags';
import { hasExited, signalRequest } from './workload-control';

const START_LIMIT_SECONDS = 600;
const POLL_MS = { first: 20, longest: 500 };

/** Starts the dependencies of a service, runs a command in a new container of it, and ends with the command's exit code. */
export function run(name: string, words: readonly string[], options: RunOptions): Promise<void> {
  reserveStandardOutput();
  if (options.quiet === true) console.log = () => undefined;
  return withProjectErrors(() => {
    const request = { ...options, named: [name], warn: warningPrinter(), waitTimeout: START_LIMIT_SECONDS };
    const loaded = loadProject(projectOptionsOf(options, request.warn), [name], { findMissing: findUnreadableFiles });
    const project = withOneOff(loaded, name, words[0] === '--' ? words.slice(1) : words, request);
    return withCluster(options, (cluster) => {
      const runPod = async (service: ServicePlan, objects: ProjectObjects, observer: Observer): Promise<void> => {
        const pod = await createOneOffPod(service, objects, options.detach !== true);
        await new OneOffRun(pod, objects, observer, cluster.access).run(options);
      };
      return deploy(withFlags(project, request, cluster.directory !== undefined), cluster, {
        ...request,
        oneOff: { name, run: runPod },
      });
    });
  });
}

class OneOffRun {
  private readonly abort = new AbortController();
  private hasStarted = false;
  private signals = 0;

  constructor(
    private readonly pod: LivePod & LiveObject,
    private readonly objects: ProjectObjects,
    private readonly observer: Observer,
    private readonly access: ClusterAccess,
  ) {}

  async run(options: RunOptions): Promise<void> {
    const forward = (signal: NodeJS.Signals): void => this.forward(signal);
    process.on('SIGINT', forward).on('SIGTERM', forward);
    try {
      if (options.detach !== true) return await this.attach(usesTerminal(options));
      await this.waitForStart();
      process.stdout.write(`${this.pod.metadata?.name}\n`);
    } catch (error) {
      throw this.abort.signal.aborted ? this.abort.signal.reason : error;
    } finally {
      process.off('SIGINT', forward).off('SIGTERM', forward);
      const isRemoved = !this.hasStarted || this.abort.signal.aborted || (options.rm && options.detach !== true);
      this.abort.abort();
      if (isRemoved) await this.objects.delete([this.pod]);
    }
  }

  /** A process with PID 1 may ignore the signal, so the third one removes the pod. */
  private forward(signal: NodeJS.Signals): void {
    if (!this.hasStarted || ++this.signals === 3) return this.abort.abort(new ChildExit(130));
    this.objects
      .patch(this.pod, { metadata: { annotations: signalRequest(signal, [this.pod]) } })
      .catch((error: unknown) => console.error(`Cannot send ${signal}: ${errorMessage(error)}`));
  }

  private async attach(hasTerminal: boolean): Promise<void> {
    // The node accepts the connection as soon as it knows the pod.
    await this.waitFor(({ status }) => status?.startTime !== undefined);
    const [result] = await Promise.all([
      runAttached(this.access, this.pod, undefined, { hasTerminal, signal: this.abort.signal }),
      this.waitForStart(),
    ]);
    if (result === undefined) throw new UserError('the connection closed before the command had ended');
    if (result.status !== 'Success') await this.followLog(result.message);
    // The pod's phase follows only when its sandbox has stopped.
    const ended = await this.waitFor((pod) => hasExited(pod) || podStateOf(pod, 0).exitCode !== undefined);
    const { exitCode = 1 } = podStateOf(ended, systemClock.now());
    if (exitCode !== 0) throw new ChildExit(exitCode);
  }

  /** For kubelets and older nodes, which do not wait for the client. */
  private async followLog(reason?: string): Promise<void> {
    const { access, pod } = this;
    console.error(`Warning: the command gets no input, and this is its log: ${reason}`);
    const emptyInput = {
      container: pod.spec?.containers[0]?.name ?? '',
      stdin: Readable.from([]),
      stderr: process.stderr,
    };
    const printer = new LogPrinter(access, { follow: true, logPrefix: false }, []);
    this.abort.signal.addEventListener('abort', () => printer.stop());
    await Promise.all([
      execInPod(access, pod, { ...emptyInput, signal: this.abort.signal }),
      printer.print({ service: 'run', index: 1, pod }, undefined),
    ]);
  }

  private async waitForStart(): Promise<void> {
    const { status } = await this.waitFor((pod) => podStateOf(pod, systemClock.now()).state !== 'created');
    const { running, terminated, waiting } = status?.containerStatuses?.[0]?.state ?? {};
    if (!(running ?? terminated) || /StartError|ContainerCannotRun/.test(terminated?.reason ?? ''))
      throw new UserError(
        `the command cannot start: ${terminated?.message ?? waiting?.message ?? status?.message ?? 'a pre_start hook has failed'}`,
      );
    this.hasStarted = true;
  }

  private async waitFor(isReached: (pod: LivePod) => boolean): Promise<LivePod> {
    const { uid, name } = this.pod.metadata ?? {};
    for (let pauseMs = POLL_MS.first; ; pauseMs = Math.min(pauseMs * 1.1, POLL_MS.longest)) {
      const observation = await this.observer.observe();
      const pod = observation.pods.find(({ metadata }) => metadata?.uid === uid);
      if (pod === undefined) throw new UserError(`the pod ${name} was deleted`);
      if (isReached(pod)) return pod;
      const failure = this.hasStarted ? undefined : (failureOf(pod, observation) ?? this.observer.timeout);
      if (failure !== undefined)
        throw await this.observer.explain([{ object: this.pod, message: `${name} ${failure}` }]);
      await delay(systemClock, pauseMs, this.abort.signal);
    }
  }
}
