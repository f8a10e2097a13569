import { rm } from 'node:fs/promises';
import { connect, type Socket } from 'node:net';
import { resources } from '#api';
import { type ControllerDependencies, runReconciler, WorkQueue, ownNodeInformer } from '#controller';
import { errorMessage, findCondition, ignoring, pollUntil, withTransitionTime } from '#machinery';
import { computeWireGuard, overlayDeviceName, wireGuard, type WireGuardOptions, type WireGuardPlan } from '#network';
import { type RunningComponent } from '#telemetry';
import { type TunnelState } from './wireguard-host';

type Dependencies = Pick<ControllerDependencies, 'client' | 'informers' | 'clock' | 'random' | 'logger'>;

/** How often the kernel's state is checked, since other programs may change it. */
const VERIFY_MS = 60_000;
/** A problem with a peer is reported when it has lasted this long. Nodes that join or restart need a moment. */
const GRACE_MS = 15_000;
/** A session lasts 180 s at most, and the next keepalive starts a new one. */
const HANDSHAKE_MS = 240_000;
const RETRY_MS = 500;
const SANDBOX_MS = 10_000;
const backoff = { baseDelayMs: RETRY_MS, maxDelayMs: 15_000 };

/**
 * Keeps this host's tunnels up to date with the Node objects, and publishes its public key and its problems in its own Node. The
 * tunnels stay when it stops.
 */
export class WireGuardOverlay implements RunningComponent {
  readonly name = 'overlay';
  private readonly stopping = new AbortController();
  private readonly nodes;
  private readonly ownNode;
  private readonly queue: WorkQueue;
  private readonly running: Promise<void>;
  private readonly removeHandler: () => void;
  private attemptedPlan = '';
  /** The result of the last successful attempt. */
  private state: TunnelState | undefined;
  /** Empty if the tunnels work. Undefined before the first attempt. */
  private message: string | undefined;
  /** When each current problem with a peer was first seen. */
  private suspicions = new Map<string, number>();
  private lastSandboxAt = -Infinity;
  private daemon: Socket | undefined;

  constructor(
    private readonly options: WireGuardOptions & { readonly relayAddress?: string | undefined },
    private readonly apply: (plan: WireGuardPlan) => Promise<TunnelState>,
    private readonly deps: Dependencies,
  ) {
    const { informers, clock, random, logger } = deps;
    const { signal } = this.stopping;
    this.nodes = informers.informer(resources.nodes);
    this.ownNode = ownNodeInformer(informers, options.nodeName);
    const queue = new WorkQueue({ clock, random, ...backoff });
    this.queue = queue;
    const enqueue = (): void => queue.add('compare');
    const removals = [this.nodes, this.ownNode].map((one) =>
      one.addHandler({ onAdd: enqueue, onUpdate: enqueue, onDelete: enqueue }),
    );
    this.removeHandler = () => removals.forEach((remove) => remove());
    this.nodes.waitFor(0).then(enqueue, (error: unknown) => {
      if (!signal.aborted) logger.error({ err: error }, 'the informer of the overlay has failed');
    });
    const reconcile = async (step: string): Promise<void> => {
      // With an incomplete cache, other hosts would seem to be removed.
      if (!this.nodes.hasSynced()) return;
      if (step === 'compare') this.compare();
      else if (step === 'configure') await this.configure();
      else await this.publish();
    };
    // With two workers, a request to an unavailable API does not delay the repair of the device.
    this.running = runReconciler({ reconciler: { reconcile }, queue, workers: 2, logger }, signal);
  }

  /** Resolves when the tunnel has been set up. Before that, a new pod would reach other nodes in plaintext. */
  async beforeSandbox(): Promise<void> {
    const { clock } = this.deps;
    this.lastSandboxAt = clock.monotonic();
    const polling = { timeoutMs: SANDBOX_MS, intervalMs: RETRY_MS, signal: this.stopping.signal };
    const state = await pollUntil(clock, polling, () => this.state);
    if (state === undefined)
      throw new Error(`WireGuard is not set up: ${this.message ?? 'the nodes are not known yet'}`);
    if (!state.hasBridge) this.queue.add('configure');
  }

  async stop(): Promise<void> {
    this.removeHandler();
    this.stopping.abort(new Error('stopped'));
    this.queue.close();
    await this.running;
    this.daemon?.destroy();
  }

  /** Most updates of nodes are heartbeats, which must not start programs. */
  private compare(): void {
    const plan = computeWireGuard(this.nodes.lister.list(), this.options);
    this.queue.add(JSON.stringify(plan) === this.attemptedPlan ? 'publish' : 'configure');
  }

  private async configure(): Promise<void> {
    const plan = computeWireGuard(this.nodes.lister.list(), this.options);
    this.attemptedPlan = JSON.stringify(plan);
    try {
      this.state = await this.apply(plan);
      this.message = this.findLastingProblems(plan, this.state).join('. ');
    } catch (error) {
      this.message = errorMessage(error);
      throw error;
    } finally {
      this.queue.add('publish');
    }
    this.watchDaemon();
    const expectsBridge = !this.state.hasBridge && this.deps.clock.monotonic() - this.lastSandboxAt < VERIFY_MS;
    this.queue.addAfter('configure', expectsBridge ? RETRY_MS : this.suspicions.size > 0 ? GRACE_MS / 3 : VERIFY_MS);
  }

  private findLastingProblems({ peers, problems }: WireGuardPlan, { handshakes }: TunnelState): string[] {
    const { clock } = this.deps;
    const now = clock.monotonic();
    const here = `${this.options.relayAddress}:${wireGuard.port}`;
    const silent = peers
      .filter(({ isReady, publicKey }) => isReady && clock.now() - (handshakes.get(publicKey) ?? 0) > HANDSHAKE_MS)
      .map(({ node, endpoint: to = here }) => `no handshake with ${node}; check that no firewall blocks UDP to ${to}`);
    this.suspicions = new Map([...problems, ...silent].map((text) => [text, this.suspicions.get(text) ?? now]));
    return [...this.suspicions].flatMap(([text, since]) => (now - since >= GRACE_MS ? text : []));
  }

  /** An idle connection to the control socket of wireguard-go closes when the daemon ends, even if an earlier agent started it. */
  private watchDaemon(): void {
    if (this.daemon?.destroyed === false) return;
    this.daemon = connect(`/var/run/wireguard/${overlayDeviceName(this.options.cluster)}.sock`);
    this.daemon.on('error', (err) =>
      this.deps.logger.debug({ err }, 'no wireguard-go; the kernel may have the device'),
    );
    this.daemon.resume().once('end', () => {
      this.deps.logger.warn('wireguard-go has ended: starting it again');
      this.queue.addAfter('configure', RETRY_MS);
    });
  }

  private async publish(): Promise<void> {
    const { client, clock } = this.deps;
    const key = { namespace: '', name: this.options.nodeName };
    const node = this.ownNode.lister.get('', key.name);
    if (node === undefined || this.message === undefined) return;
    const { relayAddress = '' } = this.options;
    const wanted = { [wireGuard.keyAnnotation]: this.state?.publicKey, [wireGuard.relayAnnotation]: relayAddress };
    for (const [name, value] of Object.entries(wanted)) {
      if (value !== undefined && node.metadata?.annotations?.[name] !== value)
        await client.patch(resources.nodes, key, 'merge', { metadata: { annotations: { [name]: value } } });
    }
    const verdict =
      this.message === ''
        ? { status: 'True', reason: 'TunnelsReady', message: 'traffic of pods to other nodes is encrypted' }
        : { status: 'False', reason: 'TunnelsFailing', message: this.message.slice(0, 1000) };
    if (findCondition(node.status, wireGuard.condition)?.message === verdict.message) return;
    const conditions = [withTransitionTime(node.status, { type: wireGuard.condition, ...verdict }, clock.now())];
    await client.patch(resources.nodes, key, 'strategic', { status: { conditions } }, { subresource: 'status' });
  }
}

/** After a change to another overlay: removes the key and the condition from the Node, with retries, and then deletes the key's file. */
export function withdrawKey(nodeName: string, keyFile: string, deps: Dependencies): RunningComponent {
  const { client, clock, random, logger } = deps;
  const reconcile = async (name: string): Promise<void> => {
    const key = { namespace: '', name };
    const metadata = { annotations: { [wireGuard.keyAnnotation]: null, [wireGuard.relayAnnotation]: null } };
    const status = { conditions: [{ type: wireGuard.condition, $patch: 'delete' }] };
    await ignoring(client.patch(resources.nodes, key, 'merge', { metadata }), 'NotFound');
    await ignoring(client.patch(resources.nodes, key, 'strategic', { status }, { subresource: 'status' }), 'NotFound');
    await rm(keyFile, { force: true });
  };
  const stopping = new AbortController();
  const queue = new WorkQueue({ clock, random, ...backoff });
  queue.add(nodeName);
  const running = runReconciler({ reconciler: { reconcile }, queue, workers: 1, logger }, stopping.signal);
  const stop = (): Promise<void> => {
    stopping.abort(new Error('stopped'));
    queue.close();
    return running;
  };
  return { name: 'withdrawal of the WireGuard key', stop };
}
