import { once } from 'node:events';
import { createServer } from 'node:net';
import { networkInterfaces } from 'node:os';
import { type PodTemplateSpec, resources } from '#api';
import { type Manifest, oneOffLabel, type Target, type Note } from '#compose';
import { type DeepReadonly, ignoring, parseQuantity, quantityToNumber, UserError } from '#machinery';
import { type HostPort, hostPortsOf, runsKubelet } from '#pods';
import { teamOf } from '#teams';
import { readListener } from './localhost';
import { describePortHolder } from './pod-state';
import { type ProjectObjects } from './project-objects';
import { type Cluster } from './session';

/** What the converter must know about the cluster. */
export async function describeTarget({ client, local }: Cluster, namespace: string): Promise<Target> {
  const [nodeList, isUpstream] = await Promise.all([
    ignoring(client.list(resources.nodes), 'Forbidden'),
    local === undefined && isUpstreamKubernetes(client),
  ]);
  const nodes = nodeList?.items ?? [];
  const runtimes = nodes.map(({ status }) => status?.nodeInfo?.containerRuntimeVersion.split('://')[0]);
  const addresses = Object.values(networkInterfaces()).flatMap((list) => list ?? []);
  const machine = {
    podCidrs: nodes.flatMap(({ spec }) => spec?.podCIDRs ?? []).sort(),
    hostAddress: addresses.find(({ family, internal }) => family === 'IPv4' && !internal)?.address,
  };
  return {
    namespace,
    isManaged: true,
    isSimulated: runtimes.includes('fake'),
    lacksRuntime: runtimes.length > 0 && runtimes.every((name) => name === 'unknown'),
    hasKubelets: isUpstream || nodes.some(runsKubelet),
    hasSeveralNodes: nodes.length > 1,
    isServer: local?.isServer,
    local: local && machine,
  };
}

/** Upstream's API server is compiled by Go. Every user may read the version, unlike the nodes. */
async function isUpstreamKubernetes(client: Cluster['client']): Promise<boolean> {
  const { compiler } = (await client.raw({ method: 'GET', path: '/version' })) as { compiler?: string };
  return compiler === 'gc';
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
    hasNamespace: found !== undefined && found.metadata?.deletionTimestamp === undefined,
    isTeam: teamOf(found) !== undefined,
    forbidsHost: (labels['pod-security.kubernetes.io/enforce'] ?? 'privileged') !== 'privileged',
    storageQuota: Math.min(...sizes.map((size) => quantityToNumber(parseQuantity(size)))),
  };
}

/** A host port would take the traffic of a program that already listens there, without an error. */
export async function checkFreePorts(
  objects: ProjectObjects,
  manifests: readonly Manifest[],
  note: Note,
  furtherAdvice: readonly string[],
): Promise<void> {
  const tcpPortsOf = (pod: DeepReadonly<PodTemplateSpec>) =>
    hostPortsOf(pod).filter(({ protocol }) => protocol === 'TCP');
  const pods = await objects.list(resources.pods);
  const own = pods.flatMap(tcpPortsOf).map(({ port }) => port);
  const oneOffs = pods.filter(({ metadata }) => metadata?.labels?.[oneOffLabel]);
  const findHolder = async (wanted: HostPort): Promise<string | undefined> => {
    if (own.includes(wanted.port)) return describePortHolder([wanted], oneOffs);
    const all = await ignoring(objects.client.list(resources.pods), 'Forbidden');
    const holder = describePortHolder([wanted], all?.items ?? []);
    if (await isPortInUse(wanted.ip, wanted.port)) return holder ?? (await describeProgram(objects, wanted.port, note));
    // Another node may have the port free.
    return holder && (await objects.client.list(resources.nodes)).items.length === 1 ? holder : undefined;
  };
  const problems: string[] = [];
  for (const manifest of manifests) {
    const { template = {} } = (manifest as { spec?: { template?: PodTemplateSpec } }).spec ?? {};
    for (const wanted of tcpPortsOf(template)) {
      const holder = await findHolder(wanted);
      if (holder !== undefined)
        problems.push(`${manifest.metadata.name} cannot publish port ${wanted.port}: ${holder}`);
    }
  }
  if (problems.length > 0) throw new UserError([...problems, ...furtherAdvice].join('\n'));
}

/** Undefined if the port has the names below `localhost`, which then move to another one. */
async function describeProgram(objects: ProjectObjects, port: number, note: Note): Promise<string | undefined> {
  const listener = await readListener(objects);
  if (listener?.port !== String(port)) return 'it is in use; stop that program, or change ports';
  if (listener.isFixed === 'true') return 'the cluster has it as its --localhost-port; change one of the two ports';
  note(
    undefined,
    `this project publishes port ${port}, so the addresses below localhost of all projects get another port`,
  );
  return undefined;
}

/** Other errors say nothing, because the cluster may have more rights than this process. */
export async function isPortInUse(host: string, port: number): Promise<boolean> {
  const server = createServer().listen(port, host);
  try {
    await once(server, 'listening');
    await once(server.close(), 'close');
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EADDRINUSE';
  }
}
