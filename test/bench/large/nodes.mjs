// Starts real and thin agents, and follows the readiness of their nodes.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** Thin agents bring their own blocks of it, after the first 256. That saves a write for each. */
export const CLUSTER_CIDR = '10.128.0.0/10';
const AGENTS_PER_HOST = 1250;
const program = (path) => [process.execPath, fileURLToPath(new URL(path, import.meta.url))];

export class Nodes {
  /** Nodes that are ready, have a pod range and no taint. */
  usable = new Set();
  /** Nodes that the node controller has declared silent, or that have stopped being ready. */
  lost = new Set();
  /** The revision of the last event of the watch. */
  revision = 0;
  /** The last report of each process with thin agents. */
  #hosts = new Map();
  #template;

  constructor(cluster, client, report) {
    this.cluster = cluster;
    this.report = report;
    void client.watch('/api/v1/nodes', '', (node) => {
      const { name, resourceVersion } = node.metadata;
      const status = node.status.conditions.find(({ type }) => type === 'Ready')?.status;
      this.revision = Number(resourceVersion);
      if (status === 'True') this.#template ??= node;
      else if (status === 'Unknown' || this.usable.has(name)) this.lost.add(name);
      if (status === 'True' && node.spec.podCIDR && !node.spec.taints?.length) this.usable.add(name);
      else this.usable.delete(name);
    });
  }

  get connected() {
    return [...this.#hosts.values()].reduce((sum, { connected }) => sum + connected, 0);
  }

  get following() {
    return [...this.#hosts.values()].reduce((sum, { following }) => sum + following, 0);
  }

  startReal(processName, names) {
    const { cluster } = this;
    const file = join(cluster.directory, `${processName}.json`);
    writeFileSync(file, JSON.stringify(names.map((name) => cluster.agentSettings(name))));
    cluster.run(processName, [...program('../nodes/agent-host.mjs'), file]);
  }

  /** A real node must be ready, because the thin agents copy its Node. */
  registerThin(total, leaseSeconds) {
    const { cluster, report } = this;
    const all = Array.from({ length: total }, (_, i) => ({
      name: `thin-${i}`,
      address: `127.1.${i >> 8}.${i & 255}`,
      podCIDR: `10.${129 + (i >> 8)}.${i & 255}.0/24`,
    }));
    const settings = {
      kubeconfig: cluster.kubeconfig,
      gateways: cluster.gateways.map(({ url }) => url),
      template: this.#template,
      leaseSeconds,
    };
    for (let index = 0; all.length > 0; index++) {
      const child = cluster.run(`thin-agents-${index}`, program('thin-host.mjs'), {}, true);
      child.send({ register: { ...settings, nodes: all.splice(0, AGENTS_PER_HOST) } });
      child.on('message', ({ counts, writes, ...state }) => {
        this.#hosts.set(child, state);
        for (const [name, amount] of counts) report.count(name, amount);
        for (const ms of writes) report.record('write by a thin agent', ms ?? Infinity);
      });
    }
  }

  /** Call it when all nodes have joined. Otherwise each thin agent would receive each new Node. */
  followStreams(nodeCount) {
    for (const child of this.#hosts.keys()) child.send({ follow: nodeCount });
  }
}
