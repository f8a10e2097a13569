import { Inject, Injectable, type OnModuleDestroy } from '@nestjs/common';
import { type ContainerStatus as ApiContainerStatus, type Probe } from '#api';
import { type Clock, type DeepReadonly, type Timer } from '#machinery';
import { type ContainerRuntime } from '#runtime';
import { type NodeConfig } from '../config';
import { type ContainerHealth } from '../pod-model/pod-view';
import { CLOCK, CONFIG, RANDOM, RUNTIME } from '../tokens';
import { type ProbeKey, ProbeMetrics } from './probe-metrics';
import { initialOutcome, type ProbeKind, type ProbeSettings, ProbeState, settingsOf } from './probe-state';
import { type ProbeTarget, runProbe } from './prober';

export interface ProbedContainer extends ProbeTarget {
  readonly podUid: string;
  readonly namespace: string;
  readonly podName: string;
  /** Wall-clock milliseconds. */
  readonly startedAt: number;
  /** The status reported by an earlier agent. After a restart the container stays ready until its first probe. */
  readonly previous?: DeepReadonly<ApiContainerStatus>;
  /** The health of the container changed. */
  onChange(): void;
  onUnhealthy(message: string): void;
  onWarning(message: string): void;
}

interface Probing {
  readonly kind: ProbeKind;
  readonly probe: DeepReadonly<Probe>;
  readonly settings: ProbeSettings;
  readonly state: ProbeState;
  timer?: Timer;
  /** Probing has ended: the startup probe succeeded, or the container is going to be restarted. */
  isOver: boolean;
}

interface Tracked {
  readonly container: ProbedContainer;
  readonly probes: Map<ProbeKind, Probing>;
}

const kinds: readonly ProbeKind[] = ['startup', 'liveness', 'readiness'];
const names: Readonly<Record<ProbeKind, ProbeKey['type']>> = {
  startup: 'Startup',
  liveness: 'Liveness',
  readiness: 'Readiness',
};

/**
 * Probes running containers, with one timer for each probe. Liveness and readiness probes wait for the startup probe.
 */
@Injectable()
export class ProbeManager implements OnModuleDestroy {
  readonly metrics = new ProbeMetrics();
  private readonly tracked = new Map<string, Tracked>();

  constructor(
    @Inject(CONFIG) private readonly config: NodeConfig,
    @Inject(RUNTIME) private readonly runtime: ContainerRuntime,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(RANDOM) private readonly random: () => number,
  ) {}

  /** Starts probing a running container; does nothing if it is probed already. */
  track(container: ProbedContainer): void {
    const { containerId, container: spec, previous } = container;
    if (this.tracked.has(containerId)) return;
    const given = { startup: spec.startupProbe, liveness: spec.livenessProbe, readiness: spec.readinessProbe };
    const isKnown = previous?.containerID?.endsWith(containerId) === true;
    const known: Record<ProbeKind, boolean> = {
      startup: isKnown && previous.started === true,
      liveness: true,
      readiness: isKnown && previous.ready,
    };
    const tracked: Tracked = { container, probes: new Map() };
    this.tracked.set(containerId, tracked);
    for (const kind of kinds) {
      const probe = given[kind];
      // Simulated pods cannot be reached: every probe succeeds.
      if (probe === undefined || !this.config.reachesPods) continue;
      const settings = settingsOf(probe);
      const state = new ProbeState(settings, initialOutcome[kind] || known[kind]);
      const probing: Probing = { kind, probe, settings, state, isOver: kind === 'startup' && known.startup };
      tracked.probes.set(kind, probing);
    }
    for (const probing of tracked.probes.values()) {
      if (probing.isOver) continue;
      const age = this.clock.now() - container.startedAt;
      // Spread the first probes of containers that an earlier agent started, so that they do not all run at once.
      const spread = isKnown ? this.random() * probing.settings.periodMs : 0;
      this.schedule(tracked, probing, Math.max(0, probing.settings.initialDelayMs - age) + spread);
    }
  }

  /** The health of a running container. `isStarted` does not consider its postStart hook. */
  health(containerId: string): ContainerHealth {
    const tracked = this.tracked.get(containerId);
    if (tracked === undefined) return { isStarted: false, isReady: false };
    const verdict = (kind: ProbeKind): boolean => tracked.probes.get(kind)?.state.verdict ?? true;
    const startup = tracked.probes.get('startup');
    const isStarted = verdict('startup');
    const failedProbe =
      startup?.isOver === true && !isStarted ? 'startup' : verdict('liveness') ? undefined : 'liveness';
    return {
      isStarted,
      isReady: isStarted && verdict('readiness') && this.runtime.isUnready?.(containerId) !== true,
      ...(failedProbe === undefined ? {} : { failedProbe }),
    };
  }

  untrack(containerId: string): void {
    for (const { timer } of this.tracked.get(containerId)?.probes.values() ?? []) timer?.cancel();
    this.tracked.delete(containerId);
  }

  /** To be called when the pod terminates: only readiness is still probed. */
  stopLiveness(podUid: string): void {
    for (const { container, probes } of this.tracked.values()) {
      if (container.podUid !== podUid) continue;
      for (const kind of ['startup', 'liveness'] as const) {
        probes.get(kind)?.timer?.cancel();
        probes.delete(kind);
      }
    }
  }

  onModuleDestroy(): void {
    for (const id of [...this.tracked.keys()]) this.untrack(id);
  }

  private schedule(tracked: Tracked, probing: Probing, delayMs: number): void {
    probing.timer = this.clock.setTimer(delayMs, () => {
      void this.probe(tracked, probing);
    });
  }

  private async probe(tracked: Tracked, probing: Probing): Promise<void> {
    const { container, probes } = tracked;
    const { kind, probe, settings, state } = probing;
    const isCurrent = (): boolean =>
      this.tracked.get(container.containerId) === tracked && probes.get(kind) === probing;
    const startup = probes.get('startup');
    if (kind !== 'startup' && startup !== undefined && !startup.state.verdict) {
      return this.schedule(tracked, probing, settings.periodMs);
    }
    const startedAt = this.clock.monotonic();
    const { outcome, message, isWarning } = await runProbe(this.runtime, probe, container, settings.timeoutMs);
    if (!isCurrent()) return;
    const { podUid, namespace, podName: pod, container: spec } = container;
    const key = { podUid, namespace, pod, container: spec.name, type: names[kind] };
    this.metrics.add(key, outcome, (this.clock.monotonic() - startedAt) / 1000);
    if (outcome === 'unknown')
      container.onUnhealthy(`${names[kind]} probe errored and resulted in unknown state: ${message}`);
    if (outcome === 'failure') container.onUnhealthy(`${names[kind]} probe failed: ${message}`);
    if (isWarning === true) container.onWarning(`${names[kind]} probe warning: ${message}`);
    if (outcome !== 'unknown') {
      const before = state.verdict;
      const verdict = state.add(outcome);
      const isFinal = verdict !== undefined && (kind === 'startup' || (kind === 'liveness' && !verdict));
      if (isFinal) probing.isOver = true;
      if (verdict !== undefined && (verdict !== before || isFinal)) {
        if (kind === 'startup' && verdict) this.afterStartup(tracked);
        container.onChange();
      }
    }
    if (probing.isOver) return;
    const elapsed = this.clock.monotonic() - startedAt;
    const delayMs = Math.max(0, settings.periodMs - elapsed);
    // After a success, align the next probe to a full second, so that probes share one wake-up. Exec probes stay spread out,
    // because each starts a process.
    const shiftMs =
      outcome === 'success' && probe.exec === undefined ? 500 - ((this.clock.now() + delayMs + 500) % 1000) : 0;
    this.schedule(tracked, probing, Math.max(0, delayMs + shiftMs));
  }

  /** Probes liveness and readiness at once instead of one period after the start. */
  private afterStartup(tracked: Tracked): void {
    for (const kind of ['liveness', 'readiness'] as const) {
      const probing = tracked.probes.get(kind);
      if (probing === undefined) continue;
      probing.timer?.cancel();
      this.schedule(tracked, probing, 0);
    }
  }
}
