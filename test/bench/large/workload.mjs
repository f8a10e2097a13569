// Creates pods at a fixed rate, however slowly the cluster responds, and measures writes, lists and the pods' start.
import { setTimeout as sleep } from 'node:timers/promises';

const NAMESPACES = Array.from({ length: 10 }, (_, index) => `load-${index}`);
/** Ten single pods alternate with a Deployment of ten. */
const REPLICAS = 10;
const LIST_MS = 15_000;
const LISTS = [
  ['list all pods', '/api/v1/pods'],
  ["list a namespace's pods", `/api/v1/namespaces/${NAMESPACES[0]}/pods`],
  ['list all nodes', '/api/v1/nodes'],
  ['list all Deployments', '/apis/apps/v1/deployments'],
];
const START = 'start of a pod';
const spec = {
  containers: [{ name: 'main', image: 'image:1', resources: { requests: { cpu: '10m', memory: '10Mi' } } }],
};

export class Workload {
  running = new Set();
  /** By the label `app`: when the request was sent, and how many of its pods do not run yet. */
  #awaited = new Map();
  #requests = 0;

  constructor(client, report) {
    this.client = client;
    this.report = report;
  }

  get pending() {
    return [...this.#awaited.values()].reduce((sum, { left }) => sum + left, 0);
  }

  async prepare() {
    const { api } = this.client;
    for (const name of NAMESPACES) {
      await api.call('POST', '/api/v1/namespaces', { metadata: { name } });
      await api.until(() => api.call('GET', `/api/v1/namespaces/${name}/serviceaccounts/default`));
    }
    void this.client.watch('/api/v1/pods', 'status.phase=Running', ({ metadata: { uid, labels } }) => {
      if (this.running.has(uid)) return;
      this.running.add(uid);
      const request = this.#awaited.get(labels?.app);
      if (request === undefined) return;
      this.report.record(START, performance.now() - request.start);
      if (--request.left === 0) this.#awaited.delete(labels.app);
    });
  }

  /** Resolves when all requests have been sent. */
  async createPods(total, perSecond) {
    const start = performance.now();
    for (let created = 0; created < total;) {
      const isDeployment = created % (2 * REPLICAS) === REPLICAS;
      const replicas = isDeployment ? Math.min(REPLICAS, total - created) : 1;
      void this.#create(replicas);
      created += replicas;
      await sleep(Math.max(0, start + (created * 1000) / perSecond - performance.now()));
    }
  }

  /** Sends the lists in turn. @returns a function that stops, and sends each of them once more */
  startLists() {
    const list = ([row, path]) => this.client.measure(row, 'GET', path);
    let turn = 0;
    const timer = setInterval(() => void list(LISTS[turn++ % LISTS.length]), LIST_MS);
    return async () => {
      clearInterval(timer);
      for (const one of LISTS) await list(one);
    };
  }

  /** Records the pods that do not run yet as failures. */
  giveUp() {
    for (let left = this.pending; left > 0; left--) this.report.record(START, Infinity);
    this.#awaited.clear();
  }

  async #create(replicas) {
    const name = `app-${this.#requests++}`;
    const scope = `namespaces/${NAMESPACES[this.#requests % NAMESPACES.length]}`;
    const labels = { app: name };
    const deployment = { replicas, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } };
    const metadata = { name, labels };
    this.#awaited.set(name, { start: performance.now(), left: replicas });
    const isCreated = await (replicas === 1
      ? this.client.measure('write a pod', 'POST', `/api/v1/${scope}/pods`, { metadata, spec })
      : this.client.measure('write a Deployment', 'POST', `/apis/apps/v1/${scope}/deployments`, {
          metadata,
          spec: deployment,
        }));
    if (!isCreated) this.#awaited.delete(name);
  }
}
