import { once } from 'node:events';
import { createServer } from 'node:net';
import { networkInterfaces } from 'node:os';
import { type PodTemplateSpec, resources } from '#api';
import { type Manifest, type Target } from '#compose';
import { type DeepReadonly, ignoring, parseQuantity, quantityToNumber, UserError } from '#machinery';
import { hostPortsOf } from '#pods';
import { teamOf } from '#teams';
import { type ProjectObjects } from './project-objects';
import { type Cluster } from './session';

/** What the converter must know about the cluster. */
export async function describeTarget({ client, local }: Cluster, namespace: string): Promise<Target> {
  const nodes = (await ignoring(client.list(resources.nodes), 'Forbidden'))?.items ?? [];
  const isSimulated = nodes.some(({ status }) => status?.nodeInfo?.containerRuntimeVersion.startsWith('fake://'));
  const addresses = Object.values(networkInterfaces()).flatMap((list) => list ?? []);
  const machine = {
    podCidrs: nodes.flatMap(({ spec }) => spec?.podCIDRs ?? []).sort(),
    hostAddress: addresses.find(({ family, internal }) => family === 'IPv4' && !internal)?.address,
  };
  return {
    namespace,
    isManaged: true,
    isSimulated,
    isServer: local?.isServer,
    local: local && machine,
  };
}

/** What the namespace allows, as far as the user may read it. */
export async function describeLimits({ client, namespace }: ProjectObjects) {
  const [found, list] = await Promise.all([
    ignoring(client.get(resources.namespaces, { namespace: '', name: namespace }), 'NotFound', 'Forbidden'),
    ignoring(client.list(resources.resourceQuotas, { namespace }), 'Forbidden'),
  ]);
  const labels = found?.metadata?.labels ?? {};
  const quotas = list?.items ?? [];
  const sizes = quotas.flatMap(({ spec }) => spec?.hard?.['requests.storage'] ?? []);
  return {
    quotas,
    isTeam: teamOf(found) !== undefined,
    forbidsHost: (labels['pod-security.kubernetes.io/enforce'] ?? 'privileged') !== 'privileged',
    storageQuota: Math.min(...sizes.map((size) => quantityToNumber(parseQuantity(size)))),
  };
}

/** A host port would take the traffic of a program that already listens there, without an error. */
export async function checkFreePorts(objects: ProjectObjects, manifests: readonly Manifest[]): Promise<void> {
  const tcpPortsOf = (pod: DeepReadonly<PodTemplateSpec>) =>
    hostPortsOf(pod).filter(({ protocol }) => protocol === 'TCP');
  const own = (await objects.list(resources.pods)).flatMap(tcpPortsOf).map(({ port }) => port);
  const problems: string[] = [];
  for (const manifest of manifests) {
    const { template = {} } = (manifest as { spec?: { template?: PodTemplateSpec } }).spec ?? {};
    for (const { ip, port } of tcpPortsOf(template)) {
      if (own.includes(port) || !(await isInUse(ip, port))) continue;
      problems.push(
        `${manifest.metadata.name} cannot publish port ${port}: it is in use; stop that program, or change ports`,
      );
    }
  }
  if (problems.length > 0) throw new UserError(problems.join('\n'));
}

/** Other errors say nothing, because the cluster may have more rights than this process. */
async function isInUse(host: string, port: number): Promise<boolean> {
  const server = createServer().listen(port, host);
  try {
    await once(server, 'listening');
    await once(server.close(), 'close');
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EADDRINUSE';
  }
}
