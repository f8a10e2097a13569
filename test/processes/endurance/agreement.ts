import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { type Resource, resources } from '#api';
import { type KubernetesObject } from '#machinery';
import { type ProcessCluster } from '../cluster/process-cluster';
import { connect } from '../store/connect';
import { apiDigests } from '../../tools/api-digests';
import { eventually } from '../../tools/eventually';

/** On a busy machine a single comparison can take longer than the default limit, and an object may change meanwhile. */
const AGREE_MS = 60_000;

/** Kinds of which there are always some, and which no component writes when nothing happens. */
const compared = [
  'configMaps',
  'deployments',
  'endpointSlices',
  'namespaces',
  'pods',
  'replicaSets',
  'services',
] as const;

/** Checks that all members of the store have the same keys, versions and values. */
export async function membersAgree(cluster: ProcessCluster): Promise<void> {
  const pem = (name: string): string => readFileSync(cluster.pki('gateway', name), 'utf8');
  const tls = { caPem: pem('ca.crt'), certificatePem: pem('client.crt'), keyPem: pem('client.key') };
  const members = await Promise.all(cluster.storeEndpoints.map((endpoint) => connect([endpoint], { tls })));
  try {
    const { revision } = await members[0]!.range({ key: '/', rangeEnd: '0', countOnly: true });
    const states = await Promise.all(
      members.map(async (member) => {
        const { kvs } = await eventually(() => member.range({ key: '/', rangeEnd: '0', revision, serializable: true }));
        const hash = createHash('sha256');
        for (const { key, value, modRevision } of kvs) hash.update(`${String(key)}@${modRevision}\n`).update(value);
        return `${kvs.length} keys ${hash.digest('hex')}`;
      }),
    );
    expect(states).toEqual(states.map(() => states[0]));
  } finally {
    await Promise.all(members.map((member) => member.close()));
  }
}

/** Restarts the first gateway, which then reads everything from the store, and checks that the caches of the others have the same objects. */
export async function gatewaysAgree(cluster: ProcessCluster): Promise<void> {
  await cluster.restart('gateway-0');
  const clients = cluster.servers.map((server) => cluster.client(server));
  try {
    for (const name of compared) {
      const resource = resources[name] as unknown as Resource<KubernetesObject>;
      await eventually(async () => {
        const [fresh, ...others] = await Promise.all(clients.map((client) => apiDigests(client, resource)));
        for (const other of others) expect(other).toEqual(fresh);
      }, AGREE_MS);
    }
  } finally {
    await Promise.all(clients.map((client) => client.close()));
  }
}
