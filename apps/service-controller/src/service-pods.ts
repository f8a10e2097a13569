import { type Pod, type Service, type ServicePort, resources } from '#api';
import { type Informer, type Watches, deepEqualSemantic } from '#controller';
import { type DeepReadonly, keyOf, labelsMatcher } from '#machinery';
import { isPodReady, isPodTerminal } from '#pods';

const BY_LABEL = 'pods by namespace and label';
const BY_FIRST_TERM = 'services by namespace and first term of the selector';

/** Finds the pods of a Service and the Services of a pod by index, without scanning the namespace. */
export class ServicePods {
  private readonly services: Informer<Service>;
  private readonly pods: Informer<Pod>;

  /** For each relevant change of a pod, queues the Services that select the pod or did before. */
  constructor(watches: Watches) {
    this.services = watches.handler(resources.services, {});
    this.pods = watches.mapped(resources.pods, (pod, old) => this.keysFor(pod, old), changesEndpoints);
    this.services.addIndex(BY_FIRST_TERM, ({ metadata, spec }) => {
      const [term] = Object.entries(spec?.selector ?? {});
      return term === undefined ? [] : [indexKey(metadata.namespace, term)];
    });
    this.pods.addIndex(BY_LABEL, ({ metadata }) =>
      Object.entries(metadata.labels ?? {}).map((label) => indexKey(metadata.namespace, label)),
    );
  }

  /** Sorted by name, so that the endpoints have a stable order. */
  selectedBy({ metadata, spec }: DeepReadonly<Service>): DeepReadonly<Pod>[] {
    const selector = spec?.selector ?? {};
    const [term] = Object.entries(selector);
    if (term === undefined) return [];
    const matcher = labelsMatcher(selector);
    return this.pods.lister
      .byIndex(BY_LABEL, indexKey(metadata?.namespace, term))
      .filter((pod) => matcher.matches(pod.metadata.labels))
      .sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
  }

  private keysFor(pod: DeepReadonly<Pod>, old: DeepReadonly<Pod> | undefined): Iterable<string> {
    const keys = this.keysSelecting(pod);
    if (old !== undefined && !deepEqualSemantic(old.metadata?.labels, pod.metadata?.labels))
      for (const key of this.keysSelecting(old)) keys.add(key);
    return keys;
  }

  private keysSelecting({ metadata }: DeepReadonly<Pod>): Set<string> {
    const keys = new Set<string>();
    for (const label of Object.entries(metadata?.labels ?? {})) {
      for (const service of this.services.lister.byIndex(BY_FIRST_TERM, indexKey(metadata?.namespace, label)))
        if (labelsMatcher(service.spec?.selector ?? {}).matches(metadata?.labels)) keys.add(keyOf(service));
    }
    return keys;
  }
}

/** Whether the endpoints of the Service are pods. Others have no endpoints or user-managed ones. */
export function selectsPods({ spec }: DeepReadonly<Service>): boolean {
  return spec?.type !== 'ExternalName' && Object.keys(spec?.selector ?? {}).length > 0;
}

export function isHeadless({ spec }: DeepReadonly<Service>): boolean {
  return (spec?.clusterIP ?? '') === '' || spec?.clusterIP === 'None';
}

/** Whether the pod can be an endpoint: it has an address and has not ended. */
export function hasEndpoint(pod: DeepReadonly<Pod>): boolean {
  return !isPodTerminal(pod) && podIps(pod).length > 0;
}

export function podIps({ status }: DeepReadonly<Pod>): string[] {
  if (status?.podIPs !== undefined && status.podIPs.length > 0) return status.podIPs.map(({ ip }) => ip);
  return status?.podIP === undefined || status.podIP === '' ? [] : [status.podIP];
}

/** The pod's host name in DNS below the Service, if it has one there. */
export function endpointHostname(
  { metadata, spec }: DeepReadonly<Pod>,
  service: DeepReadonly<Service>,
): string | undefined {
  const isNamed =
    (spec?.hostname ?? '') !== '' &&
    spec?.subdomain === service.metadata?.name &&
    metadata?.namespace === service.metadata?.namespace;
  return isNamed ? spec?.hostname : undefined;
}

/** The pod's port number for a port of a Service. A named target port may have a different number in each pod. */
export function targetPort({ spec }: DeepReadonly<Pod>, port: DeepReadonly<ServicePort>): number | undefined {
  const target = port.targetPort ?? port.port;
  if (typeof target === 'number') return target;
  // Sidecars (KEP-753) can serve too. Ordinary init containers have ended.
  const sidecars = (spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always');
  for (const { ports } of [...(spec?.containers ?? []), ...sidecars]) {
    const found = ports?.find(
      ({ name, protocol }) => name === target && (protocol ?? 'TCP') === (port.protocol ?? 'TCP'),
    );
    if (found !== undefined) return found.containerPort;
  }
  return undefined;
}

function changesEndpoints(pod: DeepReadonly<Pod>, old: DeepReadonly<Pod>): boolean {
  return (
    (pod.metadata?.deletionTimestamp === undefined) !== (old.metadata?.deletionTimestamp === undefined) ||
    isPodReady(pod) !== isPodReady(old) ||
    isPodTerminal(pod) !== isPodTerminal(old) ||
    pod.spec?.nodeName !== old.spec?.nodeName ||
    podIps(pod).join() !== podIps(old).join() ||
    !deepEqualSemantic(pod.metadata?.labels, old.metadata?.labels)
  );
}

function indexKey(namespace: string | undefined, [key, value]: [string, string]): string {
  return `${namespace ?? ''}/${key}=${value}`;
}
