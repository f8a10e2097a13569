import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const agentHost = fileURLToPath(new URL('agent-host.mjs', import.meta.url));
const START_MS = 300_000;

/** Starts nodes in host processes, and watches their readiness. */
export class Fleet {
  size = 0;
  hosts = new Set();
  #ready = new Set();
  #lost = new Set();
  #lastMarker;

  /** @param names of all nodes that the fleet can grow to */
  constructor(cluster, api, names) {
    this.cluster = cluster;
    this.api = api;
    this.names = names;
  }

  /** Call it before `growTo`. The watch ends when the API client closes. */
  async watch() {
    await this.api.watch('/api/v1/nodes?watch=true&timeoutSeconds=86400', ({ type, object }) => {
      if (type === 'ERROR') return void process.stderr.write(`the watch of Nodes failed: ${object.message}\n`);
      const { name, annotations } = object.metadata;
      if (name === this.names[0]) this.#lastMarker = annotations?.marker;
      const condition = object.status?.conditions?.find((one) => one.type === 'Ready');
      if (type !== 'DELETED' && condition?.status === 'True') this.#ready.add(name);
      else if (this.#ready.delete(name)) this.#lost.add(name);
    });
  }

  /** Resolves when all nodes are ready. */
  async growTo(size, agentsPerHost) {
    while (this.size < size) {
      const nodes = this.names.slice(this.size, Math.min(size, this.size + agentsPerHost));
      const name = `agents-${this.hosts.size}`;
      const file = join(this.cluster.directory, `${name}.json`);
      writeFileSync(file, JSON.stringify(nodes.map((node) => this.cluster.agentSettings(node))));
      this.hosts.add(this.cluster.run(name, [process.execPath, agentHost, file]));
      this.size += nodes.length;
      await this.untilReady();
    }
  }

  async untilReady() {
    const findEnded = () =>
      [...this.cluster.children].find(([, child]) => (child.exitCode ?? child.signalCode) !== null);
    await this.api.until(() => this.#ready.size === this.size || findEnded(), START_MS);
    const ended = findEnded();
    if (ended !== undefined) throw new Error(`${ended[0]} has ended; set BENCH_LOG_DIR to keep its log`);
  }

  /** The nodes that have ever become NotReady. It writes to a Node, to prove that the watch has delivered all earlier events. */
  async listLost() {
    const marker = randomUUID();
    await this.api.call('PATCH', `/api/v1/nodes/${this.names[0]}`, { metadata: { annotations: { marker } } });
    await this.api.until(() => this.#lastMarker === marker);
    return [...this.#lost];
  }
}
