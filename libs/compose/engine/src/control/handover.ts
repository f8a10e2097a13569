// Keeps a domain served while its service changes its name or its port.
import { type Ingress, type NetworkPolicy, type PodTemplateSpec, type Service } from '#api';
import { type Manifest, objectId } from '#compose';
import { type DeepReadonly, UserError } from '#machinery';
import { hostPortsOf, isPodTerminal } from '#pods';
import { type LivePod } from '../state/pod-state';
import { hasPods, isScheduled, type LiveObject, serviceOf } from '../state/project-objects';
import { type LiveWorkload } from '../state/service-state';

/** The name of the container port behind a domain. Through it, one Service reaches old and new pods on different ports. */
const portName = 'nestor-domain';

/** The port of the Service behind a domain. Undefined for all other objects. */
function domainPortOf(object: LiveObject | undefined): number | undefined {
  const [first] = (object?.kind === 'Service' && (object as DeepReadonly<Service>).spec?.ports) || [];
  return first?.name === 'domain' ? first.port : undefined;
}

export function hostsOf(objects: readonly LiveObject[]): string[] {
  const ingresses = objects.filter(({ kind }) => kind === 'Ingress') as DeepReadonly<Ingress>[];
  return ingresses.flatMap(({ spec }) => spec?.tls?.[0]?.hosts ?? []);
}

/** The older of two Ingresses for one host and path gets all requests. @throws UserError if one of `staying` has such a route of `wanted` */
export function checkFreeDomains(wanted: readonly LiveObject[], staying: readonly LiveObject[]): void {
  const listRoutes = (object: LiveObject): string[] =>
    ((object.kind === 'Ingress' && (object as DeepReadonly<Ingress>).spec?.rules) || []).flatMap(
      ({ host = '', http }) => (http?.paths ?? []).map(({ path = '/' }) => (path === '/' ? host : host + path)),
    );
  const routes = wanted.flatMap(listRoutes);
  for (const holder of staying) {
    const taken = listRoutes(holder).find((route) => routes.includes(route));
    if (taken !== undefined)
      throw new UserError(
        `${taken} belongs to the service ${serviceOf(holder)} of other files; add --remove-orphans to remove that service and take the domain`,
      );
  }
}

/**
 * Names the domain's port in the template of new pods. The converter does not, because that would replace the pods of earlier versions.
 * @param objects the project's objects other than workloads
 */
export function nameDomainPort(workload: Manifest, objects: readonly LiveObject[]): void {
  const port = objects.map((one) => serviceOf(one) === serviceOf(workload) && domainPortOf(one)).find(Boolean);
  const container = (workload as { spec?: { template?: PodTemplateSpec } }).spec?.template?.spec?.containers[0];
  if (!port || container === undefined || container.ports?.some(({ name }) => name === portName)) return;
  const isSame = (one: NonNullable<typeof container.ports>[number]): boolean =>
    one.containerPort === port && (one.protocol ?? 'TCP') === 'TCP';
  const others = (container.ports ?? []).filter((one) => !isSame(one));
  container.ports = [...others, { ...container.ports?.find(isSame), containerPort: port, name: portName }];
}

/** The services whose domain gets another port, each with whether its pods can hand their requests over. */
export function findPortChanges(
  wanted: readonly LiveObject[],
  existing: readonly LiveObject[],
  pods: readonly LivePod[],
): Map<string, boolean> {
  const changes = new Map<string, boolean>();
  for (const service of wanted.filter((one) => domainPortOf(one) !== undefined)) {
    const live: DeepReadonly<Service> | undefined = existing.find((one) => objectId(one) === objectId(service));
    const [{ port, targetPort } = {}] = live?.spec?.ports ?? [];
    if (port === undefined || (port === domainPortOf(service) && targetPort !== portName)) continue;
    const own = pods.filter((pod) => serviceOf(pod) === serviceOf(service) && !isPodTerminal(pod));
    const isNamed = (pod: LivePod) => pod.spec?.containers[0]?.ports?.some(({ name }) => name === portName);
    changes.set(serviceOf(service) ?? '', own.every(isNamed));
  }
  return changes;
}

/** What stands for a domain's Service and NetworkPolicy while old and new pods have different ports. Undefined for other objects. */
export function toInterimRoute(manifest: Manifest): Manifest | undefined {
  if (!manifest.metadata.name.endsWith('-domain')) return undefined;
  const copy = structuredClone(manifest);
  if (domainPortOf(copy) !== undefined) (copy as Service).spec!.ports![0]!.targetPort = portName;
  else if (copy.kind === 'NetworkPolicy') (copy as NetworkPolicy).spec!.ingress = [{ ports: [{ port: portName }] }];
  else return undefined;
  return copy;
}

/** A domain that moves to another service keeps its certificate, instead of having none until the next one is issued. */
export function keepCertificates(wanted: readonly Manifest[], existing: readonly LiveObject[]): void {
  const tlsOf = (object: object) => (object as Ingress).spec?.tls?.[0];
  const live = existing.filter(({ kind }) => kind === 'Ingress');
  const ingresses = wanted.filter(({ kind }) => kind === 'Ingress');
  for (const main of ingresses.filter(({ metadata }) => metadata.name.endsWith('-domain'))) {
    const isSameDomain = (one: LiveObject): boolean => hostsOf([one]).some((host) => hostsOf([main]).includes(host));
    const predecessor = live.find((one) => objectId(one) === objectId(main)) ?? live.find(isSameDomain);
    const isStillUsed = ingresses.some((one) => one !== main && objectId(one) === objectId(predecessor ?? {}));
    if (predecessor === undefined || isStillUsed) continue;
    for (const own of ingresses.filter((one) => serviceOf(one) === serviceOf(main)))
      tlsOf(own)!.secretName = tlsOf(predecessor)?.secretName;
  }
}

/** The workloads of `gone` that hold ports or data which the new ones may need. The others serve until their successors run. */
export function selectBlocking(gone: readonly LiveObject[], successors: readonly LiveObject[]): LiveObject[] {
  const needed = new Set(successors.flatMap(listStorage));
  // A service that becomes another kind of workload keeps its labels, so the pods of both could not be told apart.
  const names = successors.map(serviceOf);
  return gone.filter(hasPods).filter((one: LiveWorkload) => {
    if (isScheduled(one)) return names.includes(serviceOf(one));
    const { template = {} } = one.spec ?? {};
    const holdsPorts = template.spec?.hostNetwork || hostPortsOf(template).length > 0;
    return holdsPorts || names.includes(serviceOf(one)) || listStorage(one).some((storage) => needed.has(storage));
  });
}

/** The claims that a workload mounts. Paths of nodes and NFS exports can overlap under other names, so each kind counts as one. */
export function listStorage({ spec }: LiveWorkload): string[] {
  return (spec?.template.spec?.volumes ?? []).flatMap(({ persistentVolumeClaim: claim, hostPath, nfs }) => {
    if (claim !== undefined) return `the volume ${claim.claimName}`;
    if (hostPath !== undefined) return 'paths of the node';
    return nfs === undefined ? [] : 'NFS';
  });
}
