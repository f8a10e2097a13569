import { join } from 'node:path';
import { resources } from '#api';
import { type ObjectClient } from '#client';
import { readCredentials, serverPorts, withCluster } from '#cluster';
import { runProgram } from '#host';
import { tryConnect } from '#host-network';
import { applyWireGuard, type WireGuardHostOptions } from '#host-network/wireguard';
import { errorMessage, pollUntil, systemClock, unlessAborted, UserError } from '#machinery';
import { computeWireGuard, isInCidr, listNodeIps, nthAddress, relayAddressOf, wireGuard } from '#network';
import { hostAddresses } from '#process';
import { registerNode, type Registration } from '../../worker/node-object';
import { identityDirectory } from '../../worker/node-process';

// A worker behind NAT reaches the bus through WireGuard. So its tunnel is opened and repaired over the public API, and not by its agent.

interface NatWorker extends Omit<WireGuardHostOptions, 'localIp' | 'uplink' | 'keyFile'> {
  readonly nodeName: string;
  readonly dataDir: string;
  /** The public URLs of the API. */
  readonly servers: readonly string[];
  readonly registration: Registration;
  readonly signal: AbortSignal;
}

type NatTunnel = Awaited<ReturnType<typeof connect>>;

const STEP_MS = 20_000;

/** Registers the node, and resolves when a server responds through the tunnel. Fails with a UserError. */
async function openNatTunnel(worker: NatWorker): Promise<NatTunnel> {
  const { dataDir, servers, signal } = worker;
  const access = await readCredentials({ dataDir, kubeconfig: join(identityDirectory(dataDir), 'kubelet.conf') });
  const failures = new Set<string>();
  for (const server of servers) {
    const limit = AbortSignal.any([signal, AbortSignal.timeout(2 * STEP_MS)]);
    try {
      return await withCluster({ ...access, server }, (client) => unlessAborted(limit, () => connect(client, worker)));
    } catch (error) {
      failures.add(errorMessage(error));
    }
  }
  throw new UserError(`cannot open the tunnel to the servers: ${[...failures].join('; ')}`);
}

/** Tries once. A node may not delete itself, so a failure says how to undo the join. */
export function openFirstNatTunnel(worker: NatWorker): Promise<NatTunnel> {
  const undo = `nestor node reset --data-dir ${worker.dataDir}, and kubectl delete node ${worker.nodeName} on a server`;
  return openNatTunnel(worker).catch((cause: unknown) => {
    throw new UserError(
      `${errorMessage(cause)}\nCorrect that, and repeat this command. To give up instead, run ${undo}`,
      { cause },
    );
  });
}

/** Retries until the worker stops, because the servers may be restarting. */
export async function reopenNatTunnel(worker: NatWorker): Promise<NatTunnel> {
  const attempt = () =>
    openNatTunnel(worker).catch((error: unknown) => {
      worker.logger.warn(errorMessage(error));
      return undefined;
    });
  return (await pollUntil(systemClock, { timeoutMs: Infinity, intervalMs: 5_000, signal: worker.signal }, attempt))!;
}

/** Opens the tunnel again whenever it is dead, as after a change of keys. Resolves if the node's address or uplink has changed. */
export async function keepNatTunnel(worker: NatWorker, first: NatTunnel): Promise<void> {
  let tunnel = first;
  await pollUntil(systemClock, { timeoutMs: Infinity, intervalMs: STEP_MS / 2, signal: worker.signal }, async () => {
    if (hostAddresses().includes(first.address) && (await anyResponds(tunnel.relays))) return false;
    tunnel = await reopenNatTunnel(worker);
    return tunnel.address !== first.address || tunnel.uplink !== first.uplink;
  });
}

async function connect(client: ObjectClient, worker: NatWorker) {
  const { nodeName: name, dataDir, signal } = worker;
  const key = { namespace: '', name };
  const polling = { timeoutMs: STEP_MS, intervalMs: 250, signal };
  const others = (await client.list(resources.nodes)).items.filter(({ metadata }) => metadata?.name !== name);
  const endpoints = others.flatMap((node) => relayAddressOf(node) ?? []);
  if (endpoints.length === 0) throw new Error('no server offers one; they need this version and overlay=wireguard');
  const clash = listNodeIps(others).find((ip) => hostAddresses().includes(ip) && !isInCidr(ip, worker.clusterCidr));
  if (clash !== undefined) throw new Error(`another node has ${clash}, too; give this machine another address`);
  const [, uplink = ''] = / dev (\S+)/.exec(await runProgram('ip', ['route', 'get', endpoints[0]!])) ?? [];

  await registerNode(client, name, worker.registration);
  const readRange = async () => (await client.get(resources.nodes, key)).spec?.podCIDR;
  const range = await pollUntil(systemClock, polling, readRange);
  if (range === undefined) throw new Error(`the node gets no podCIDR; run kubectl describe node ${name}`);
  const address = nthAddress(range, 0);
  const status = { addresses: [{ type: 'InternalIP', address }] };
  const node = await client.patch(resources.nodes, key, 'merge', { status }, { subresource: 'status' });
  const keyFile = join(identityDirectory(dataDir), `wireguard-${name}.key`);
  const options = { ...worker, localIp: address, uplink, keyFile };
  const { publicKey } = await applyWireGuard(computeWireGuard([...others, node], options), options);
  const labels = { 'node.kubernetes.io/exclude-from-external-load-balancers': '' };
  const metadata = { labels, annotations: { [wireGuard.keyAnnotation]: publicKey } };
  await client.patch(resources.nodes, key, 'merge', { metadata });
  const relays = listNodeIps(others.filter(relayAddressOf), 'InternalIP').filter((ip) => !ip.includes(':'));
  if (await pollUntil(systemClock, polling, () => anyResponds(relays))) return { address, uplink, relays };
  throw new Error(`no response from ${endpoints.join(', ')}; open ${wireGuard.port}/udp, and check publicAddresses`);
}

async function anyResponds(relays: readonly string[]): Promise<boolean> {
  return (await Promise.all(relays.map((ip) => tryConnect(ip, serverPorts.supervisor, 2_000)))).includes('accepted');
}
