import { Writable } from 'node:stream';
import { Inject, Injectable } from '@nestjs/common';
import { type EventRecorder } from '#controller';
import { type Clock, getOrCreate } from '#machinery';
import { mayRestartAllContainers } from '#pods';
import { type ContainerRuntime, type ContainerStatus, type SandboxStatus } from '#runtime';
import { ContainerStopper } from '../../containers/container-stopper';
import { PodFilesystem } from '../../containers/pod-filesystem';
import { LocalNode } from '../../node/local-node';
import { PodAddressPool } from '../../node/pod-addresses';
import { hashOfContainer } from '../../pod-model/container-hash';
import { fieldPathOf, findContainer, type PodObject, uidOf } from '../../pod-model/pod-containers';
import { activeSandbox, type ContainerHealth, type PodView } from '../../pod-model/pod-view';
import { currentRound } from '../../pod-model/restart-policy';
import { ProbeManager } from '../../probes/probe-manager';
import { CLOCK, RECORDER, RUNTIME } from '../../tokens';
import { ContainerStarts } from './container-starts';
import { type PodWorker } from './pod-worker';

export interface Observation {
  readonly sandboxes: readonly SandboxStatus[];
  readonly containers: readonly ContainerStatus[];
}

const fallbackLines = 80;
const fallbackBytes = 2048;

/** Reads the state of pods from the runtime, and has their running containers probed. */
@Injectable()
export class PodObserver {
  /** The termination message of a container is read once. */
  private readonly messages = new WeakMap<PodWorker, Map<string, string | undefined>>();

  constructor(
    @Inject(RUNTIME) private readonly runtime: ContainerRuntime,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(RECORDER) private readonly recorder: EventRecorder,
    private readonly node: LocalNode,
    private readonly addresses: PodAddressPool,
    private readonly probes: ProbeManager,
    private readonly starts: ContainerStarts,
    private readonly stopper: ContainerStopper,
    private readonly filesystem?: PodFilesystem,
  ) {}

  /** Newest first. */
  async observe(worker: PodWorker): Promise<Observation> {
    const { runtime } = this;
    const { uid } = worker;
    // In this order, a container that has ended with its sandbox is never seen beside a ready sandbox, and restarted in it.
    const containers = await runtime.listContainers(uid);
    const sandboxes = await runtime.listSandboxes(uid);
    for (const sandbox of sandboxes) {
      const { ip, ipv6 } = sandbox;
      if (worker.lifecycle.stage !== 'finished') this.addresses.claimSandbox(sandbox);
      if (ip !== undefined && ipv6 !== undefined) this.addresses.pair(uid, ip, ipv6);
    }
    const enriched = await Promise.all(containers.map((container) => this.withMessage(worker, container)));
    return {
      sandboxes: [...sandboxes].sort((a, b) => b.pod.attempt - a.pod.attempt || b.createdAt - a.createdAt),
      containers: enriched.sort((a, b) => b.attempt - a.attempt || b.createdAt - a.createdAt),
    };
  }

  /** The input of `decide` and `computeStatus`. */
  viewOf(worker: PodWorker, { sandboxes, containers }: Observation): PodView {
    const {
      current: pod,
      lifecycle: { termination },
    } = worker;
    worker.ip = pod.spec?.hostNetwork === true ? this.node.hostIp : (activeSandbox({ sandboxes })?.ip ?? worker.ip);
    for (const container of containers) this.probe(worker, container);
    const now = this.clock.now();
    return {
      pod: worker.allocated,
      resize: worker.resizer,
      replaced: worker.replaced,
      isMissingVolumes: worker.isMissingVolumes && this.filesystem !== undefined,
      now,
      sandboxes,
      containers,
      hasLostAddress: this.hasLostAddress(worker, activeSandbox({ sandboxes })),
      termination,
      round: mayRestartAllContainers(pod) ? currentRound(pod, containers, termination !== undefined) : undefined,
      health: (id) => this.healthOf(worker, id),
      stopping: this.stopper.stopping,
      blockedUntil: (name, finishedAt) => this.starts.blockedUntil(pod, name, finishedAt, now),
      startErrors: this.starts.errorsOf(worker),
      hashOf: (name) => hashOfContainer(pod, name),
    };
  }

  private healthOf(worker: PodWorker, id: string): ContainerHealth {
    if (this.starts.hasPendingHook(id)) return { isStarted: false, isReady: false, postStart: { reason: 'Running' } };
    const message = this.starts.survivedHookFailure(worker, id);
    return { ...this.probes.health(id), ...(message !== undefined && { postStart: { reason: 'Failed', message } }) };
  }

  private hasLostAddress({ uid, current: { spec, status } }: PodWorker, sandbox: SandboxStatus | undefined): boolean {
    if (spec?.hostNetwork === true) return false;
    if (sandbox !== undefined) return this.addresses.isRevoked(sandbox);
    const ip = status?.podIP;
    return ip !== undefined && (!this.addresses.holds(uid, ip) || this.addresses.isRevoked({ ip }));
  }

  private probe(worker: PodWorker, { id, name, state, startedAt, createdAt }: ContainerStatus): void {
    const { metadata, status } = worker.current;
    const found = findContainer(worker.current, name);
    if (state !== 'running' || found === undefined) return this.probes.untrack(id);
    const { initContainerStatuses = [], containerStatuses = [] } = status ?? {};
    const warn = (reason: string, message: string): void =>
      this.recorder.event(worker.current, 'Warning', reason, message, fieldPathOf(worker.current, name));
    this.probes.track({
      podUid: worker.uid,
      namespace: metadata?.namespace ?? '',
      podName: metadata?.name ?? '',
      containerId: id,
      container: found.spec,
      ip: worker.ip ?? this.node.hostIp,
      startedAt: startedAt ?? createdAt,
      previous: [...initContainerStatuses, ...containerStatuses].find((other) => other.name === name),
      onChange: () => worker.wake(),
      onUnhealthy: (message) => warn('Unhealthy', message),
      onWarning: (message) => warn('ProbeWarning', message),
    });
  }

  private async withMessage(worker: PodWorker, container: ContainerStatus): Promise<ContainerStatus> {
    if (container.state !== 'exited' || this.filesystem === undefined) return container;
    const messages = getOrCreate(this.messages, worker, () => new Map<string, string | undefined>());
    if (!messages.has(container.id)) messages.set(container.id, await this.readMessage(worker.current, container));
    const message = messages.get(container.id);
    return message === undefined ? container : { ...container, message };
  }

  private async readMessage(
    pod: PodObject,
    { id, name, attempt, exitCode }: ContainerStatus,
  ): Promise<string | undefined> {
    const written = await this.filesystem?.terminationMessage(uidOf(pod), name, attempt);
    if (written !== undefined) return written;
    const policy = findContainer(pod, name)?.spec.terminationMessagePolicy;
    if (policy !== 'FallbackToLogsOnError' || exitCode === 0) return undefined;
    const chunks: Buffer[] = [];
    const sink = new Writable({
      write(chunk: Buffer, _encoding, done) {
        chunks.push(chunk);
        done();
      },
    });
    await this.runtime.logs(id, { follow: false, timestamps: false, tailLines: fallbackLines }, sink, sink);
    const text = Buffer.concat(chunks);
    return text.subarray(Math.max(0, text.length - fallbackBytes)).toString('utf8') || undefined;
  }
}

/** The IDs and states of containers and sandboxes as one string, to detect changes. */
export function fingerprintOf(statuses: readonly (ContainerStatus | SandboxStatus)[]): string {
  return statuses
    .map(({ id, state }) => `${id}:${state}`)
    .sort()
    .join(' ');
}
