// Starts a cluster with `nestor up`, for benchmarks.
import { spawn } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import https from 'node:https';
import { devNull } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parse } from 'yaml';
import { Api, until } from './distributed/api.mjs';
import { residentMegabytes } from './process-usage.mjs';
import { requireHelper } from './typescript.mjs';

const { NestorCluster } = requireHelper('../tools/nestor.ts');

/** Prints a figure and its ratio to the goal; over 1 is worse. */
export function report(what, value, goal, unit) {
  process.stdout.write(
    `${what.padEnd(52)} ${value.toFixed(value < 10 ? 2 : 0).padStart(7)} ${unit}  goal ${goal} ${unit}, ratio ${(value / goal).toFixed(2)}\n`,
  );
}

/** Runs in the foreground, so that a benchmark can time its start and read its processor time. */
export class Cluster extends NestorCluster {
  /**
   * @param flags of `nestor up`
   * @param env additional environment variables
   * @param program the bin/nestor of another version
   */
  constructor(flags, env = {}, program = undefined) {
    super({ env: { KUBECONFIG: devNull, ...env }, program });
    this.flags = flags;
    this.#start();
  }

  #start() {
    const { program, args, env } = this.buildCommand(['up', '--port', '0', ...this.flags]);
    this.startedAt = performance.now();
    this.output = '';
    this.process = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'], env });
    this.process.stdout.on('data', (chunk) => (this.output += chunk));
  }

  /** Runs `nestor down` and `nestor up`, and resolves when the cluster is ready again. */
  async restart() {
    this.agent.destroy();
    await this.nestor('down');
    this.#start();
    await this.ready();
  }

  async ready() {
    while (!this.output.includes('Cluster     ready')) {
      if (this.process.exitCode !== null) throw new Error(`nestor ended:\n${this.output}`);
      await sleep(10);
    }
    const kubeconfig = readFileSync(this.kubeconfig, 'utf8');
    this.server = parse(kubeconfig).clusters[0].cluster.server;
    this.api = new Api(this.server, kubeconfig);
    this.agent = this.api.agent;
    return this;
  }

  call(method, path, body) {
    return this.api.call(method, path, body);
  }

  /** Resolves when a watch from now on has reported `count` new objects. */
  watch(path, count) {
    return new Promise((resolve, reject) => {
      const options = { agent: this.agent, headers: { accept: 'application/json' } };
      const request = https.get(`${this.server}${path}&watch=true`, options, (response) => {
        let seen = 0;
        let rest = '';
        response.setEncoding('utf8').on('data', (chunk) => {
          const lines = (rest + chunk).split('\n');
          rest = lines.pop();
          for (const line of lines) if (line.startsWith('{"type":"ADDED"')) seen++;
          if (seen < count) return;
          request.destroy();
          resolve();
        });
        response.on('end', () => reject(new Error(`the watch ended after ${seen} objects`)));
      });
      request.on('error', reject);
    });
  }

  /** @param intervalMs long for long waits, because each probe takes CPU time of the cluster */
  until(probe, limitMs = 60_000, intervalMs = 10) {
    return until(probe, limitMs, intervalMs);
  }

  /** CPU time of all threads since the start, with a resolution of 10 ms. */
  cpuSeconds() {
    const fields = readFileSync(`/proc/${this.process.pid}/stat`, 'utf8').split(') ')[1].split(' ');
    return (Number(fields[11]) + Number(fields[12])) / 100;
  }

  residentMegabytes() {
    return residentMegabytes([this.process.pid]);
  }

  async purge() {
    this.agent?.destroy();
    await super.purge();
    rmSync(this.home, { recursive: true, force: true });
  }
}

/** Runs `work` for the indices 0 … count − 1, several at a time. */
export async function concurrently(count, parallel, work) {
  let next = 0;
  const run = async () => {
    while (next < count) await work(next++);
  };
  await Promise.all(Array.from({ length: parallel }, run));
}

export function deployment(name, replicas, image) {
  const labels = { app: name };
  const containers = [{ name: 'main', image, command: ['sleep', '3600'] }];
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name },
    spec: {
      replicas,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { terminationGracePeriodSeconds: 0, containers } },
    },
  };
}

/** @param object a workload of the group `apps` with replicas. @returns seconds until all of them are ready */
export async function applyAndWait(cluster, object) {
  const path = `/apis/apps/v1/namespaces/default/${object.kind.toLowerCase()}s`;
  const start = performance.now();
  await cluster.call('POST', path, object);
  await cluster.until(
    async () =>
      (await cluster.call('GET', `${path}/${object.metadata.name}`)).status.readyReplicas === object.spec.replicas,
  );
  return (performance.now() - start) / 1000;
}
