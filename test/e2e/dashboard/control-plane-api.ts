import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { sendRequest } from '#http';
import { type ControlPlane } from '../../../apps/dashboard/src/control-plane/model';
import { type ProcessCluster } from '../../processes/cluster/process-cluster';

/** The time within which the page of the control plane must show a fault. */
export const SHOWS_WITHIN_MS = 15_000;

/** Signs in to the cluster's dashboard as administrator. @returns a function that reads what the page would show */
export async function openControlPlane(cluster: ProcessCluster, port: number): Promise<() => Promise<ControlPlane>> {
  const api = `https://localhost:${port}/api`;
  const options = { ca: readFileSync(cluster.pki('authority', 'ca.crt')), family: 4, timeoutMs: SHOWS_WITHIN_MS };
  const kubeconfig = readFileSync(join(cluster.directory, 'kubeconfig-0'), 'utf8');
  const { headers } = await sendRequest(`${api}/session`, {
    ...options,
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ kubeconfig }),
  });
  const cookie = headers['set-cookie']?.[0]?.split(';')[0] ?? '';
  return async () => {
    const { status, text } = await sendRequest(`${api}/control-plane`, { ...options, headers: { cookie } });
    if (status !== 200) throw new Error(`the dashboard responded with ${status}: ${text}`);
    return JSON.parse(text) as ControlPlane;
  };
}
