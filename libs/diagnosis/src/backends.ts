import { type Field } from './problem';
import { namespaceOf } from './cluster-view';
import { type Of } from './snapshot';

export type Route = Of<'Ingress'> | Of<'HTTPRoute'>;

/** One way through an Ingress or an HTTPRoute to a Service. */
export interface Backend {
  /** Empty: every host. */
  readonly hosts: readonly string[];
  /** Absent for the default backend of an Ingress. */
  readonly path?: { readonly value: string; readonly type: string };
  readonly namespace: string;
  readonly service: string;
  readonly port?: string | number;
  readonly field: Field;
}

export function backendsOf(route: Route): Backend[] {
  return route.kind === 'Ingress' ? ingressBackends(route as Of<'Ingress'>) : routeBackends(route as Of<'HTTPRoute'>);
}

function ingressBackends(ingress: Of<'Ingress'>): Backend[] {
  const { rules = [], defaultBackend } = ingress.spec ?? {};
  const entries = rules.flatMap(({ host, http }, rule) =>
    (http?.paths ?? []).map(({ path = '/', pathType, backend }, index) => ({
      hosts: host ? [host] : [],
      path: { value: path, type: pathType },
      backend,
      field: ['spec', 'rules', rule, 'http', 'paths', index, 'backend', 'service'],
    })),
  );
  const fallback = { hosts: [], backend: defaultBackend, field: ['spec', 'defaultBackend', 'service'] };
  return [...entries, fallback].flatMap(({ backend, ...entry }) => {
    if (backend?.service === undefined) return [];
    const { name, port } = backend.service;
    // The AWS load balancer controller takes such a backend from an annotation.
    if (port?.name === 'use-annotation') return [];
    return { ...entry, namespace: namespaceOf(ingress), service: name, port: port?.name || port?.number };
  });
}

function routeBackends(route: Of<'HTTPRoute'>): Backend[] {
  const { rules = [], hostnames: hosts = [] } = route.spec ?? {};
  return rules.flatMap(({ matches = [{}], backendRefs = [] }, rule) =>
    backendRefs.flatMap(({ group = '', kind = 'Service', namespace = namespaceOf(route), name, port }, index) => {
      if (group !== '' || kind !== 'Service') return [];
      return matches.map(({ path }) => ({
        hosts,
        path: { value: path?.value ?? '/', type: path?.type ?? 'PathPrefix' },
        namespace,
        service: name,
        port,
        field: ['spec', 'rules', rule, 'backendRefs', index],
      }));
    }),
  );
}

/** A wildcard stands for one label, as in certificates and Ingresses. */
export function matchesHost(pattern: string, host: string): boolean {
  return pattern === host || (pattern.startsWith('*.') && pattern.slice(1) === host.slice(host.indexOf('.')));
}
