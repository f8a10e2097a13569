import { Inject, Injectable } from '@nestjs/common';
import { type Clock, waitAtMost } from '#machinery';
import { type Logger } from '#telemetry';
import { type NetworkHooks } from '../dependencies';
import { type PodObject, podText } from '../pod-model/pod-containers';
import { addressesOf } from '../pod-model/pod-status';
import { CLOCK, LOGGER, NETWORK_HOOKS } from '../tokens';
import { LocalNode } from './local-node';

const drainTimeoutMs = 10_000;

/** Tells the service proxy and the network policies of the host when a pod gets and loses its network. */
@Injectable()
export class PodNetwork {
  constructor(
    @Inject(NETWORK_HOOKS) private readonly hooks: NetworkHooks,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
    private readonly node: LocalNode,
  ) {}

  /** Waits until the network policies of the pod, if it gets an address, are in effect. Rejects if they fail, or a host port is in use. */
  async prepare(pod: PodObject, ip: string | undefined): Promise<void> {
    await this.hooks.checkHostPorts?.(pod);
    if (ip !== undefined) await this.hooks.beforeSandbox?.(pod, ip, this.node.ipv6Of(ip));
  }

  /** Waits until the service proxy sends no traffic to the pod, for a limited time. Never rejects. */
  async drain(pod: PodObject): Promise<void> {
    const drained = this.hooks.beforeSigterm?.(pod).catch((error: unknown) => {
      this.logger.warn({ err: error, pod: podText(pod) }, 'the service proxy did not stop sending traffic to the pod');
    });
    if (drained !== undefined) await waitAtMost(this.clock, drainTimeoutMs, drained);
  }

  /** Makes the host forget connections to the pod, which has the address `ip` of its own. Await it before the pod loses its network. Never rejects. */
  async disconnect(pod: PodObject, ip: string): Promise<void> {
    const removals = addressesOf(this.node, ip).map(async (one) => this.hooks.beforeNetworkRemoval?.(pod, one));
    await Promise.all(removals).catch((error: unknown) => {
      this.logger.warn({ err: error, pod: podText(pod) }, 'connections to the ended pod may remain');
    });
  }
}
