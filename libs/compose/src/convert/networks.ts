import { type NetworkPolicy, type NetworkPolicyPeer, type NetworkPolicySpec } from '#api';
import { labelValue, objectName, projectLabel } from '../labels';
import { ComposeError, positionOf } from '../problems';
import { networksOf, type Project } from '../project';
import { type Manifest, type ProjectContext, resourceMetadata, type ServiceContext } from './context';

/** Docker's default bridge, for `network_mode: bridge`. No network of a file can have this key. */
const bridge = 'docker bridge';

/** The keys of the networks that a service's pods are on. @throws ComposeError */
export function attachedNetworksOf(context: ServiceContext): string[] {
  const mode = context.service.network_mode ?? '';
  if (mode === 'bridge' || mode === 'default') return [bridge];
  if (mode.startsWith('service:')) return [];
  if (['', 'host', 'none'].includes(mode)) return networksOf(context.service);
  const reason = mode.startsWith('container:')
    ? 'name a service of the project instead, as in service:vpn'
    : 'use host, none or bridge, or the key networks';
  throw context.error('network_mode', `${mode} is not supported: ${reason}`);
}

/** Whether pods of other projects can join. */
function isShared(project: Project, key: string): boolean {
  const network = project.networks[key];
  return network !== undefined && (network.attachable === true || network.name !== `${project.name}_${key}`);
}

function labelOf(project: Project, key: string): Record<string, string> {
  const name = project.networks[key]?.name ?? key;
  const label = isShared(project, key)
    ? `shared-network.compose.nestor.dev/${labelValue(name)}`
    : `network.compose.nestor.dev/${labelValue(key)}`;
  return { [label]: 'true' };
}

export function networkLabelsOf(context: ServiceContext): Record<string, string> {
  return Object.fromEntries(
    attachedNetworksOf(context).flatMap((key) => Object.entries(labelOf(context.project, key))),
  );
}

function membersOf(project: Project, key: string): Record<string, string> {
  return { [projectLabel]: labelValue(project.name), ...labelOf(project, key) };
}

function peerOf(project: Project, key: string): NetworkPolicyPeer {
  if (!isShared(project, key)) return { podSelector: { matchLabels: membersOf(project, key) } };
  return { namespaceSelector: {}, podSelector: { matchLabels: labelOf(project, key) } };
}

export function policy(metadata: Manifest['metadata'], spec: NetworkPolicySpec): Manifest & NetworkPolicy {
  return { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata, spec };
}

export function networkPolicyName(project: Project, key: string): string {
  return `network-${objectName(key, Object.keys(project.networks))}`;
}

/** The names that the policies of this project's networks can have. */
export function networkPolicyNames(project: Project): string[] {
  const hasBridge = Object.values(project.services).some(({ network_mode: mode }) =>
    /^(bridge|default)$/.test(mode ?? ''),
  );
  return [...Object.keys(project.networks), ...(hasBridge ? [bridge] : [])].map((key) =>
    networkPolicyName(project, key),
  );
}

/** Members of a network accept connections from each other. Policies add up, so a pod accepts those of all its networks. */
export function networkPolicyOf(context: ProjectContext, key: string): Manifest {
  const { project, note } = context;
  const network = project.networks[key];
  checkDriver(context, key);
  if (network?.external) {
    const meaning = `it connects to Nestor's projects with a network named ${network.name}, as SERVICE.PROJECT`;
    note(positionOf(network, 'external'), `networks.${key} is no network of Docker: ${meaning}`);
  }
  return policy(resourceMetadata(context, networkPolicyName(project, key), network ?? {}), {
    podSelector: { matchLabels: membersOf(project, key) },
    policyTypes: ['Ingress'],
    ingress: [{ from: [peerOf(project, key)] }],
  });
}

/** The options of Docker's drivers that isolate, each with the value that does not, and what isolates here. */
const isolatingOptions = new Map([
  ['com.docker.network.bridge.enable_icc', { open: 'true', instead: 'give each service a network of its own' }],
  ['com.docker.network.bridge.enable_ip_masquerade', { open: 'true', instead: 'set internal: true' }],
  ['com.docker.network.bridge.host_binding_ipv4', { open: '0.0.0.0', instead: 'put the address into each port' }],
  ['encrypted', { open: 'false', instead: 'remove it' }],
]);

function checkDriver({ project, note }: ProjectContext, key: string): void {
  const network = project.networks[key];
  const { driver = 'bridge', driver_opts: options = {} } = network ?? {};
  const reason = "pods are on the cluster's network";
  if (!['bridge', 'overlay', 'default', ''].includes(driver)) {
    const problem = `networks.${key}.driver: ${driver} is not supported, because ${reason}`;
    throw new ComposeError(positionOf(network, 'driver'), `${problem}; remove the key, and publish ports`);
  }
  for (const [option, value] of Object.entries(options)) {
    const position = positionOf(options, option);
    const { open = value, instead } = isolatingOptions.get(option) ?? {};
    const subject = `networks.${key}.driver_opts: ${option}`;
    if (value !== open) throw new ComposeError(position, `${subject} is not supported, because ${reason}; ${instead}`);
    note(position, `${subject} has no effect, because ${reason}`);
  }
}

/** Whether a service has no way out: it has no network, or only internal ones. */
export function isConfined(context: ServiceContext): boolean {
  const isInternal = (key: string): boolean => context.project.networks[key]?.internal === true;
  return context.service.network_mode !== 'host' && attachedNetworksOf(context).every(isInternal);
}

/** Lets a confined service connect only to its networks, and to DNS. */
export function confinementOf(context: ServiceContext): Manifest[] {
  if (!isConfined(context)) return [];
  const peers = attachedNetworksOf(context).map((key) => peerOf(context.project, key));
  const dns = {
    to: [{ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'kube-system' } } }],
    ports: ['UDP', 'TCP'].map((protocol) => ({ protocol, port: 53 })),
  };
  return [
    policy(context.metadata(`internal-${context.objectName}`), {
      podSelector: { matchLabels: context.selector },
      policyTypes: ['Ingress', 'Egress'],
      egress: peers.length === 0 ? [] : [{ to: peers }, dns],
    }),
  ];
}
