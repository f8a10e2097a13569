import { Inject, Injectable } from '@nestjs/common';
import { resources } from '#api';
import { type ObjectClient } from '#client';
import { type EventRecorder } from '#controller';
import { errorMessage, goQuote } from '#machinery';
import { hasPodLevelResources } from '#pods';
import { type ContainerRuntime, RuntimeError } from '#runtime';
import { type NodeConfig } from '../../config';
import { sandboxConfigOf } from '../../containers/container-config';
import { checkHostnameLength, hostnameOf } from '../../containers/pod-files';
import { PodFilesystem } from '../../containers/pod-filesystem';
import { podCgroupResources } from '../../containers/resources';
import { LocalNode } from '../../node/local-node';
import { NodePods } from '../../node/node-pods';
import { networkNotReady } from '../../node/node-status';
import { addressKeyOf, PodAddressPool } from '../../node/pod-addresses';
import { PodNetwork } from '../../node/pod-network';
import { type PodObject } from '../../pod-model/pod-containers';
import { addressesOf } from '../../pod-model/pod-status';
import { CLIENT, CONFIG, RECORDER, RUNTIME } from '../../tokens';
import { type PodWorker } from './pod-worker';
import { checkAppArmor, checkResourceClaims, ignoredFields, warnIfLimitsAreNotShared } from './unsupported-fields';

/** Gives a pod its address, files, cgroup and sandbox. */
@Injectable()
export class SandboxCreator {
  constructor(
    @Inject(CONFIG) private readonly config: NodeConfig,
    @Inject(CLIENT) private readonly client: ObjectClient,
    @Inject(RUNTIME) private readonly runtime: ContainerRuntime,
    @Inject(RECORDER) private readonly recorder: EventRecorder,
    private readonly node: LocalNode,
    private readonly pods: NodePods,
    private readonly addresses: PodAddressPool,
    private readonly network: PodNetwork,
    private readonly filesystem?: PodFilesystem,
  ) {}

  /** @returns false if the pod has to wait */
  async create(worker: PodWorker, attempt: number): Promise<boolean> {
    const { addresses, runtime, recorder, filesystem, node } = this;
    const pod = worker.current;
    const isHostNetwork = pod.spec?.hostNetwork === true;
    if (!isHostNetwork && !addresses.isReady) {
      // All workers are woken when the node gets its podCIDR.
      recorder.event(pod, 'Warning', 'NetworkNotReady', `network is not ready: ${networkNotReady}`);
      return false;
    }
    // The worker is woken when a deleted pod has released its ports or its address.
    worker.waitsFor = this.pods.areHostPortsFree(pod) ? undefined : 'host ports';
    if (this.hasEndingPredecessor(pod)) worker.waitsFor = 'address';
    if (worker.waitsFor !== undefined) return false;
    if (attempt > 0)
      recorder.event(pod, 'Normal', 'SandboxChanged', 'Pod sandbox changed, it will be killed and re-created.');
    const { hostname } = hostnameOf(pod, this.config.clusterDomain);
    try {
      if (!isHostNetwork) checkHostnameLength(hostname);
      const runtimeHandler = await this.runtimeHandlerOf(pod);
      if (filesystem !== undefined) await this.checkSupport(pod);
      const ip = isHostNetwork ? undefined : addresses.allocate(worker.uid, addressKeyOf(pod));
      if (!isHostNetwork && ip === undefined) throw new Error('no addresses left in the podCIDR of the node');
      const warnings = await filesystem?.writePodFiles(pod, ip === undefined ? [] : addressesOf(node, ip));
      for (const warning of warnings ?? []) recorder.event(pod, 'Warning', 'DNSConfigForming', warning);
      await this.network.prepare(worker.current, ip);
      const ipv6 = ip === undefined ? undefined : addresses.ipv6Of(ip);
      const { allocated } = worker;
      const { podPidsLimit: pidsLimit } = this.config;
      if (
        runtime.hasCgroupForEachPod === true ||
        pidsLimit !== undefined ||
        hasPodLevelResources(allocated.spec?.resources)
      ) {
        await runtime.podCgroups?.create(worker.uid, { ...podCgroupResources(allocated), pidsLimit });
        await warnIfLimitsAreNotShared(runtime, recorder, allocated);
      }
      await runtime.runSandbox(sandboxConfigOf(allocated, { attempt, hostname, ip, ipv6, runtimeHandler }));
    } catch (error) {
      // The next attempt takes another address: a pod that a deleted node has left on this machine may have this one.
      if (error instanceof RuntimeError && error.code !== 'unavailable') addresses.release(worker.uid, false);
      recorder.event(pod, 'Warning', 'FailedCreatePodSandBox', `Failed to create pod sandbox: ${errorMessage(error)}`);
      throw error;
    }
    return true;
  }

  /** Whether a pod that is being deleted still has an address that this pod can inherit. */
  private hasEndingPredecessor(pod: PodObject): boolean {
    const key = addressKeyOf(pod);
    const holders = key === undefined ? [] : this.addresses.holdersOf(key).map((uid) => this.pods.byUid.get(uid));
    return holders.some((other) => other?.isAdmitted && other.current.metadata?.deletionTimestamp !== undefined);
  }

  /** Rejects if the node cannot confine the pod as it asks, and warns about fields that it ignores. */
  private async checkSupport(pod: PodObject): Promise<void> {
    const info = this.node.runtimeInfo ?? (await this.runtime.info());
    checkAppArmor(pod, info);
    checkResourceClaims(pod);
    for (const warning of ignoredFields(pod, info)) this.recorder.event(pod, 'Warning', 'UnsupportedField', warning);
  }

  /**
   * The `handler` of a pod's RuntimeClass, or undefined for the default. Rejects if the runtime cannot isolate the pod in
   * the way it asks for: Pod Security relaxes its checks for pods with a user namespace, so they must not run without one.
   */
  private async runtimeHandlerOf({ spec }: PodObject): Promise<string | undefined> {
    const { client, runtime } = this;
    const name = spec?.runtimeClassName ?? '';
    const needsUserNamespace = spec?.hostUsers === false;
    if (name === '' && !needsUserNamespace) return undefined;
    const handler =
      name === '' ? undefined : (await client.get(resources.runtimeClasses, { namespace: '', name })).handler;
    const { handlers, hasUserNamespaces = false } = await runtime.info();
    if (handlers === undefined) return handler;
    if (handler !== undefined && !handlers.includes(handler)) {
      throw new Error(`no runtime for ${goQuote(handler)} is configured; this node has ${handlers.join(', ')}`);
    }
    if (needsUserNamespace && !hasUserNamespaces)
      throw new Error("can't set `spec.hostUsers: false`, runtime does not support user namespaces");
    return handler;
  }
}
