import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Pod } from '#api';
import { loadKubeconfig } from '#client';
import { sendRequest } from '#http';
import { eventually } from '../../../tools/eventually';
import { type Checkout } from './checkout';

/** Sends a GET as the administrator, or a POST if there is a body. Rejects unless it succeeds. */
export type RequestApi = (path: string, body?: object) => Promise<string>;

const UP = 'up --runtime fake --port 0 --listen-address 127.0.0.1 --no-merge-kubeconfig --gateway-workers 0';
const PODS = '/api/v1/namespaces/default/pods';
export const TIMEOUT_MS = 120_000;

/** Runs the checkout's `nestor up` in this process, with one ready pod. `inspect` gets the name of the node. */
export async function withCluster(
  checkout: Checkout,
  inspect: (request: RequestApi, node: string) => Promise<void>,
): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'nestor-interface-'));
  const runCli = checkout.loadDeclaration<(argv: string[]) => Promise<number>>('apps/nestor', 'runCli');
  const exited = runCli(['node', 'nestor', ...UP.split(' '), '--data-dir', directory]);
  const request: RequestApi = (path, body) => send(join(directory, 'kubeconfig'), path, body);
  try {
    const failed = exited.then((code) => Promise.reject(new Error(`nestor up has ended early, with ${code}`)));
    await inspect(request, await Promise.race([startPod(request), failed]));
  } finally {
    process.emit('SIGINT', 'SIGINT');
    await exited;
    await rm(directory, { recursive: true, force: true });
  }
}

async function send(kubeconfig: string, path: string, body: object | undefined): Promise<string> {
  const { server, ca, cert, key } = await loadKubeconfig({ kubeconfig });
  const post = body && { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
  const { status, text } = await sendRequest(server + path, {
    ca,
    cert,
    key,
    timeoutMs: TIMEOUT_MS,
    maxBytes: 2 ** 24,
    ...post,
  });
  if (status >= 300) throw new Error(`${path} responded with ${status}: ${text}`);
  return text;
}

/** A node has no metrics of containers until a pod runs. */
async function startPod(request: RequestApi): Promise<string> {
  const container = { name: 'web', image: 'nginx' };
  await eventually(() => request(PODS, { metadata: { name: 'web' }, spec: { containers: [container] } }), TIMEOUT_MS);
  return eventually(async () => {
    const { spec, status } = JSON.parse(await request(`${PODS}/web`)) as Pod;
    if (status?.containerStatuses?.[0]?.ready !== true) throw new Error('the pod web is not ready');
    return spec?.nodeName ?? '';
  }, TIMEOUT_MS);
}
