// A node without a runtime. Its heartbeats, Lease, API client and informers are the real agent's classes.
import { setTimeout as sleep } from 'node:timers/promises';
import { coarseClock as clock } from './coarse-clock.mjs';
import { load } from './product.mjs';

const { busHeartbeatLease, resources } = load('libs/api');
const { usageSubject } = load('libs/bus/usage');
const { createBusClient } = load('libs/client');
const { peerNodes } = load('libs/controller');
const { BusInformer } = load('libs/controller/src/bus-informer');
const { StreamMonitor } = load('libs/controller/src/stream-monitor');
const { formatTime, ignoring, PeriodicTask } = load('libs/machinery');
const { silentLogger } = load('libs/telemetry');
const { BusHeartbeats } = load('apps/node-agent/src/node/bus-heartbeats');
const { NodeLease } = load('apps/node-agent/src/node/lease');

const common = { clock, random: Math.random, logger: silentLogger() };
const [USAGE_MS, STATUS_MS] = [15_000, 300_000];
/** What a worker with a service proxy follows besides its own Node and pods. */
const SHARED = ['nodes', 'services', 'endpointSlices', 'serviceCIDRs', 'networkPolicies'];
const POD_CONDITIONS = ['PodReadyToStartContainers', 'Initialized', 'Ready', 'ContainersReady'];

export class ThinAgent {
  #startTime = Date.now();
  #podCount = 0;

  /** @param host what the agents of a process share: `{ template, leaseSeconds, count(name), recordWrite(ms) }` */
  constructor({ name, address, podCIDR }, bus, host) {
    Object.assign(this, { name, address, podCIDR, bus, host });
    const onResponse = ({ path }, { status }) => {
      if (path.includes('watch=true')) host.count(`replays with status ${status}`);
    };
    const request = async (subject, call, options) => {
      const start = performance.now();
      const isSentWrite = call.method !== 'GET' && bus.isConnected;
      let reply;
      try {
        reply = await bus.request(subject, call, options);
        return reply;
      } finally {
        // JSON turns the Infinity of a failed write into null.
        if (isSentWrite) host.recordWrite(reply?.status < 500 ? performance.now() - start : Infinity);
      }
    };
    this.client = createBusClient({
      ...common,
      bus: { request },
      user: `system:node:${name}`,
      userAgent: 'kubelet/1',
      onResponse,
    });
  }

  /** Creates the Node as a copy of a real agent's Node, and starts the heartbeats. */
  async register() {
    const { name, address, client } = this;
    const { template, leaseSeconds } = this.host;
    const labels = { ...template.metadata.labels, 'kubernetes.io/hostname': name };
    const addresses = [
      { type: 'InternalIP', address },
      { type: 'Hostname', address: name },
    ];
    const node = {
      metadata: { name, labels },
      spec: { podCIDR: this.podCIDR },
      status: { ...template.status, addresses },
    };
    const { metadata } = await this.#retry(
      'registering',
      async () =>
        (await ignoring(client.create(resources.nodes, node), 'AlreadyExists')) ??
        client.get(resources.nodes, { namespace: '', name }),
    );
    const config = { nodeName: name, leaseDurationSeconds: leaseSeconds, sendsBusHeartbeats: true };
    const heartbeats = new BusHeartbeats(config, this.bus, clock, Math.random, common.logger);
    const lease = new NodeLease(config, client, clock, heartbeats);
    heartbeats.onApplicationBootstrap();
    // The state of an agent that has run for a while, with one request instead of three.
    const { durationSeconds } = busHeartbeatLease;
    const first = lease.fresh(metadata.uid);
    first.spec.leaseDurationSeconds = durationSeconds;
    lease.lease = await this.#retry('creating a Lease', () =>
      ignoring(client.create(resources.leases, first), 'AlreadyExists'),
    );
    Object.assign(lease, { triedAt: clock.monotonic(), renewedAt: clock.monotonic() });
    this.#repeat('renewing a Lease', leaseSeconds * 250, () => lease.renew(metadata.uid));
  }

  /** Starts the informers and the reports. The informers of shared streams skip their first list, and begin empty. */
  async follow(nodeCount) {
    const { bus, client, name } = this;
    const monitor = Object.assign(new StreamMonitor(bus, clock), { nodeCount });
    const options = { ...common, bus, client, dropsManagedFields: true, projections: [peerNodes] };
    this.pods = new BusInformer(resources.pods, `spec.nodeName=${name}`, options, monitor);
    this.nodes = new BusInformer(resources.nodes, `metadata.name=${name}`, options, monitor);
    const list = async () => {
      if (this.pods.hasSynced()) this.host.count('skipped relists of shared streams');
      await this.pods.waitFor(0);
      return { metadata: { resourceVersion: this.pods.revision() }, items: [] };
    };
    const shared = SHARED.map(
      (key) => new BusInformer(resources[key], '', { ...options, client: { raw: client.raw, list } }, monitor),
    );
    await Promise.all([this.pods, this.nodes, ...shared].map((informer) => informer.waitFor(0)));
    const start = (pod) => {
      const ip = this.podCIDR.replace(/0\/24$/, 2 + (this.#podCount++ % 250));
      void this.#retry('starting a pod', () => this.#startPod(pod, ip));
    };
    this.pods.addHandler({ onAdd: start });
    const restoreReadiness = ({ status }) => {
      if (status.conditions.some((one) => one.status === 'Unknown'))
        void this.#retry('reporting the status', () => this.#reportStatus());
    };
    this.nodes.addHandler({ onAdd: restoreReadiness, onUpdate: restoreReadiness });
    this.#repeat('reporting the status', STATUS_MS, () => this.#reportStatus());
    this.#repeat('reporting the usage', USAGE_MS, () => this.#reportUsage());
  }

  #repeat(action, periodMs, work) {
    new PeriodicTask(clock, periodMs, () => this.#retry(action, work)).start(Math.random() * periodMs);
  }

  async #retry(action, work) {
    for (let failures = 1; ; failures++) {
      try {
        return await work();
      } catch (error) {
        this.host.count(`${action} failed: ${error.code ?? error.message}`);
        await sleep(Math.min(10_000, 500 * 2 ** failures));
      }
    }
  }

  #reportStatus() {
    const { addresses: _addresses, ...status } = this.host.template.status;
    const lastHeartbeatTime = formatTime(Date.now());
    const conditions = status.conditions.map((condition) => ({ ...condition, lastHeartbeatTime }));
    return this.#patchStatus(resources.nodes, { name: this.name }, { ...status, conditions });
  }

  #reportUsage() {
    const [time, startTime] = [Date.now(), this.#startTime];
    const usage = { time, startTime, cpuNanoseconds: (time - startTime) * 1000, workingSetBytes: 2 ** 24 };
    const containers = this.pods.lister.list().map(({ metadata: { namespace, name, uid }, spec }) => ({
      namespace,
      pod: name,
      podUid: uid,
      container: spec.containers[0].name,
      ...usage,
    }));
    this.bus.publish(usageSubject(this.name), { node: this.name, machine: usage, containers });
  }

  #startPod({ metadata, spec }, ip) {
    const now = formatTime(Date.now());
    const running = { ready: true, started: true, restartCount: 0, state: { running: { startedAt: now } } };
    return this.#patchStatus(resources.pods, metadata, {
      phase: 'Running',
      startTime: now,
      hostIP: this.address,
      podIP: ip,
      podIPs: [{ ip }],
      conditions: POD_CONDITIONS.map((type) => ({ type, status: 'True', lastTransitionTime: now })),
      containerStatuses: spec.containers.map(({ name, image }) => ({ name, image, imageID: image, ...running })),
    });
  }

  #patchStatus(resource, { namespace = '', name }, status) {
    return ignoring(
      this.client.patch(resource, { namespace, name }, 'strategic', { status }, { subresource: 'status' }),
      'NotFound',
    );
  }
}
