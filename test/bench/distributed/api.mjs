// A client of the Kubernetes API that uses a kubeconfig.
import https from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { parse } from 'yaml';

const decode = (text) => Buffer.from(text, 'base64').toString();

/** Repeats `probe` until it returns something true. Unlike `eventually` of the tests, it keeps its interval, so that times are exact. */
export async function until(probe, limitMs, intervalMs) {
  for (const start = performance.now(); performance.now() - start < limitMs; await sleep(intervalMs)) {
    try {
      if (await probe()) return;
    } catch {
      // The server does not respond yet.
    }
  }
  throw new Error('timed out waiting for the cluster');
}

export class Api {
  constructor(server, kubeconfig) {
    const config = parse(kubeconfig);
    const { user } = config.users[0];
    this.server = server;
    this.tls = {
      ca: decode(config.clusters[0].cluster['certificate-authority-data']),
      cert: decode(user['client-certificate-data']),
      key: decode(user['client-key-data']),
    };
    this.agent = new https.Agent({ ...this.tls, keepAlive: true });
  }

  request(method, path, body, onResponse, onError) {
    const patch = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
    const headers = body === undefined ? {} : { 'content-type': patch };
    const request = https.request(`${this.server}${path}`, { method, agent: this.agent, headers }, onResponse);
    request.on('error', onError);
    request.end(body === undefined ? undefined : JSON.stringify(body));
    return request;
  }

  call(method, path, body) {
    return new Promise((resolve, reject) => {
      const onResponse = (response) => {
        let text = '';
        response.setEncoding('utf8').on('data', (chunk) => (text += chunk));
        response.on('end', () => (response.statusCode < 300 ? resolve(JSON.parse(text)) : reject(new Error(text))));
      };
      this.request(method, path, body, onResponse, reject);
    });
  }

  /** Calls `onEvent` for each event. Resolves when the watch is open, with a function that closes it. */
  watch(path, onEvent) {
    return new Promise((resolve, reject) => {
      const request = this.request(
        'GET',
        path,
        undefined,
        (response) => {
          let rest = '';
          response.setEncoding('utf8').on('data', (chunk) => {
            const lines = (rest + chunk).split('\n');
            rest = lines.pop();
            for (const line of lines) onEvent(JSON.parse(line));
          });
          response.on('error', () => undefined);
          resolve(() => request.destroy());
        },
        reject,
      );
    });
  }

  until(probe, limitMs = 120_000) {
    return until(probe, limitMs, 20);
  }

  close() {
    this.agent.destroy();
  }
}
