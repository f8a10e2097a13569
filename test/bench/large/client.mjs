// The benchmark's HTTPS client. Like a load balancer, it spreads its requests over the gateways that run.
import { finished } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { Api } from '../distributed/api.mjs';
import { load } from './product.mjs';

const { readWatchEvents } = load('libs/client');

export class Client {
  #isClosed = false;

  constructor(cluster, report) {
    this.report = report;
    this.gateways = cluster.gateways.map(({ name, url }) => ({
      child: cluster.children.get(name),
      api: new Api(url, cluster.kubeconfig),
    }));
    // The wait for a connection counts as latency.
    for (const { api } of this.gateways) api.agent.maxSockets = 32;
  }

  get api() {
    const running = this.gateways.filter(({ child }) => !child.killed);
    return running[Math.floor(Math.random() * running.length)].api;
  }

  async #open(method, path, body) {
    const response = await new Promise((resolve, reject) => this.api.request(method, path, body, resolve, reject));
    if (response.statusCode < 300) return response;
    await finished(response.resume());
    throw new Error(`status ${response.statusCode}`);
  }

  /** Records the time until the last byte of the response. @returns whether the request succeeded */
  async measure(row, method, path, body) {
    const start = performance.now();
    try {
      await finished((await this.#open(method, path, body)).resume());
      this.report.record(row, performance.now() - start);
      return true;
    } catch (error) {
      this.report.record(row, Infinity);
      this.report.count(`${row} failed: ${error.message}`);
      return false;
    }
  }

  /** Watches until `close`, and resumes on any gateway. It counts the expiry of a watch, which loses events. */
  async watch(path, fieldSelector, onObject) {
    let resourceVersion = '';
    while (!this.#isClosed) {
      try {
        const query = new URLSearchParams({ watch: true, allowWatchBookmarks: true, fieldSelector, resourceVersion });
        for await (const { type, object } of readWatchEvents(await this.#open('GET', `${path}?${query}`))) {
          if (object.code === 410) resourceVersion = '';
          if (type === 'ERROR') throw new Error(object.reason);
          resourceVersion = object.metadata.resourceVersion;
          if (type !== 'BOOKMARK') onObject(object);
        }
      } catch (error) {
        this.report.count(`watch of ${path} ended: ${error.message}`);
        await sleep(200);
      }
    }
  }

  close() {
    this.#isClosed = true;
    for (const { api } of this.gateways) api.close();
  }
}
