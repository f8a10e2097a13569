import type * as api from '#api';
import { type KubernetesObject } from '../../kubernetes';
import { type Gateway, type GatewayReference, type Route, type RouteMatch } from '../../api-types';
import { selectorText } from '../../tools/common/workload';
import { type Block, type Describe, line, link, type Lookup, type Value } from './model';
import { type Words } from './words';

export const service: Describe<api.Service> = ({ spec = {} }, t) => [
  {
    title: t.ports,
    columns: [t.name, t.port, t.targetPort, t.nodePort, t.protocol],
    rows: spec.ports?.map(({ name, port, targetPort, nodePort, protocol }) => [
      name,
      port,
      targetPort,
      nodePort,
      protocol,
    ]),
    facts: [
      [t.sessionAffinity, spec.sessionAffinity === 'None' ? undefined : spec.sessionAffinity],
      [t.internalPolicy, spec.internalTrafficPolicy],
      [t.externalPolicy, spec.externalTrafficPolicy],
      [t.traffic, spec.trafficDistribution],
    ],
  },
];

function endpointState({ ready, terminating }: api.EndpointConditions = {}, t: Words): string {
  if (terminating) return t.terminating;
  // The API defines an absent condition as ready.
  return ready === false ? t.notReady : t.ready;
}

function endpointTable(slices: readonly api.EndpointSlice[], t: Words): Omit<Block, 'title'> {
  const rows = slices.flatMap(({ metadata, endpoints, ports }) =>
    (endpoints ?? []).map(({ addresses, conditions, targetRef, nodeName }) => [
      addresses.join(', '),
      ports?.map(({ port, protocol }) => `${port}/${protocol}`).join(', '),
      endpointState(conditions, t),
      targetRef?.kind === 'Pod' ? link('pods', metadata?.namespace, targetRef.name) : undefined,
      link('nodes', undefined, nodeName),
    ]),
  );
  return { columns: [t.address, t.ports, t.state, t.pod, t.node], rows, empty: t.noEndpoints };
}

export const endpointSlice: Describe<api.EndpointSlice> = (slice, t) => [
  { title: t.endpoints, ...endpointTable([slice], t) },
];

export const serviceEndpoints: Lookup<api.Service & KubernetesObject, api.EndpointSlice> = {
  resource: 'endpointslices.discovery.k8s.io',
  title: (t) => t.endpoints,
  select: ({ metadata: { namespace, name }, spec }) =>
    spec?.type === 'ExternalName' ? undefined : { namespace, labelSelector: `kubernetes.io/service-name=${name}` },
  describe: (slices, _service, t) => endpointTable(slices, t),
};

function ingressBackend({ service: target, resource }: api.IngressBackend, namespace: string | undefined): Value {
  if (!target) return line(resource?.kind, resource?.name);
  return link('services', namespace, target.name, `${target.name}:${target.port?.name ?? target.port?.number}`);
}

export const ingress: Describe<api.Ingress> = ({ metadata, spec = {} }, t) => {
  const namespace = metadata?.namespace;
  const rows = (spec.rules ?? []).flatMap(({ host = '*', http }) =>
    (http?.paths ?? []).map(({ path = '/', pathType, backend }) => [
      host,
      path,
      pathType,
      ingressBackend(backend, namespace),
    ]),
  );
  const fallback = spec.defaultBackend && [
    '*',
    t.otherRequests,
    undefined,
    ingressBackend(spec.defaultBackend, namespace),
  ];
  return [
    { title: t.rules, columns: [t.host, t.path, t.type, t.backend], rows: fallback ? [...rows, fallback] : rows },
    {
      title: t.certificates,
      columns: [t.hosts, t.source],
      rows: spec.tls?.map(({ hosts, secretName }) => [hosts, link('secrets', namespace, secretName)]),
    },
  ];
};

const gatewayApiTargets: Partial<Record<string, string>> = {
  Service: 'services',
  Secret: 'secrets',
  Gateway: 'gateways.gateway.networking.k8s.io',
};

function gatewayApiLink(reference: GatewayReference, defaultKind: string, { metadata }: KubernetesObject): Value {
  const { kind = defaultKind, namespace = metadata.namespace, name, port, sectionName } = reference;
  const text = [name, port ?? sectionName].filter(Boolean).join(':');
  const resource = gatewayApiTargets[kind];
  return resource ? link(resource, namespace, name, text) : line(kind, text);
}

function routeMatch({ path, method, headers = [], queryParams = [] }: RouteMatch): Value {
  return line(
    typeof method === 'object' ? `${method.service ?? '*'}/${method.method ?? '*'}` : method,
    path?.type,
    path?.value,
    ...headers.map(({ name, value }) => `${name}: ${value}`),
    ...queryParams.map(({ name, value }) => `?${name}=${value}`),
  );
}

/** HTTPRoute, GRPCRoute and the other routes of the Gateway API. */
export const route: Describe<Route> = (object, t) => {
  const { hostnames, parentRefs, rules } = object.spec ?? {};
  const backends = (references: readonly GatewayReference[] = []) =>
    references.map((reference) =>
      line(
        gatewayApiLink(reference, 'Service', object),
        references.length > 1 ? t.weight(reference.weight ?? 1) : undefined,
      ),
    );
  return [
    {
      title: t.rules,
      facts: [
        [t.hosts, hostnames],
        [t.gateways, parentRefs?.map((parent) => gatewayApiLink(parent, 'Gateway', object))],
      ],
      columns: [t.matches, t.filters, t.backends],
      rows: rules?.map(({ matches, filters, backendRefs }) => [
        matches?.map(routeMatch) ?? t.all,
        filters?.map(({ type }) => type),
        backends(backendRefs),
      ]),
    },
  ];
};

export const gateway: Describe<Gateway> = (object, t) => [
  {
    title: t.listeners,
    columns: [t.name, t.protocol, t.port, t.host, t.certificates, t.attachedRoutes],
    rows: object.spec?.listeners?.map(({ name, protocol, port, hostname = '*', tls }) => [
      name,
      protocol,
      port,
      hostname,
      tls?.certificateRefs?.map((reference) => gatewayApiLink(reference, 'Secret', object)),
      object.status?.listeners?.find((listener) => listener.name === name)?.attachedRoutes,
    ]),
  },
];

export function selectedPods(selector: api.LabelSelector = {}, t: Words): string {
  const text = selectorText(selector);
  return text ? t.podsWith(text) : t.allPods;
}

function peerText({ ipBlock, podSelector, namespaceSelector }: api.NetworkPolicyPeer, t: Words): Value {
  if (ipBlock) return line(ipBlock.cidr, ipBlock.except && t.except(ipBlock.except.join(', ')));
  const pods = selectedPods(podSelector, t);
  if (!namespaceSelector) return pods;
  const namespaces = selectorText(namespaceSelector);
  return t.podsIn(pods, namespaces ? t.namespacesWith(namespaces) : t.allNamespaces);
}

function portText({ port = '*', endPort, protocol = 'TCP' }: api.NetworkPolicyPort): string {
  return endPort ? `${port}–${endPort}/${protocol}` : `${port}/${protocol}`;
}

export const networkPolicy: Describe<api.NetworkPolicy> = ({ spec }, t) => {
  // An empty list matches everything, as an absent one does.
  const row = (peers: api.NetworkPolicyPeer[] = [], ports: api.NetworkPolicyPort[] = []) => [
    peers.length > 0 ? peers.map((peer) => peerText(peer, t)) : t.anywhere,
    ports.length > 0 ? ports.map(portText).join(', ') : t.all,
  ];
  const directions = {
    Ingress: {
      title: t.incoming,
      columns: [t.from, t.ports],
      rows: spec?.ingress?.map(({ from, ports }) => row(from, ports)),
    },
    Egress: { title: t.outgoing, columns: [t.to, t.ports], rows: spec?.egress?.map(({ to, ports }) => row(to, ports)) },
  };
  const facts = [[t.appliesTo, selectedPods(spec?.podSelector, t)]] as const;
  return Object.entries(directions)
    .filter(([type]) => spec?.policyTypes?.some((each) => each === type))
    .map(([, block]) => ({ ...block, facts, empty: t.nothingAllowed }));
};
