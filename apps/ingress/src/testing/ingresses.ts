import { type EndpointSlice, type Ingress, type Secret } from '#api';
import { nginxPrefix } from '../rules/annotations/catalog';
import { type ClusterObjects } from '../rules/cluster-objects';
import { ingressRules } from '../rules/ingress-rules';
import { type Endpoint } from '../table/routing-table';
import { limits } from './proxy-lab';

interface IngressOptions {
  readonly namespace?: string;
  readonly host?: string;
  readonly paths?: readonly string[];
  readonly pathType?: string;
  readonly service?: string;
  /** The name of the Secret for TLS. */
  readonly tls?: string;
}

/** @param annotations names without a prefix get the prefix of ingress-nginx */
export function ingress(name: string, annotations: Record<string, string>, options: IngressOptions = {}): Ingress {
  const { namespace = 'default', host = 'a.com', paths = ['/'], pathType = 'Prefix', service = 'web', tls } = options;
  const backend = { service: { name: service, port: { number: 80 } } };
  const entries = Object.entries(annotations).map(([key, value]) => [
    key.includes('/') ? key : nginxPrefix + key,
    value,
  ]);
  return {
    metadata: { namespace, name, annotations: Object.fromEntries(entries) as Record<string, string> },
    spec: {
      rules: [{ host, http: { paths: paths.map((path) => ({ path, pathType, backend })) } }],
      ...(tls === undefined ? {} : { tls: [{ hosts: [host], secretName: tls }] }),
    },
  };
}

export function secret(data: Record<string, string>): Secret {
  return { data: Object.fromEntries(Object.entries(data).map(([key, text]) => [key, btoa(text)])) };
}

export interface Surroundings {
  /** The endpoints of the Services, by name. Default: a Service `web` without endpoints. */
  readonly services?: Readonly<Record<string, readonly Endpoint[]>>;
  readonly secrets?: Readonly<Record<string, Secret>>;
}

/** The routing table for Ingresses, and the messages of their events. */
export function rulesFor(ingresses: readonly Ingress[], { services = { web: [] }, secrets = {} }: Surroundings) {
  const sliceOf = ({ address, port }: Endpoint): EndpointSlice => ({
    addressType: 'IPv4',
    ports: [{ port }],
    endpoints: [{ addresses: [address] }],
  });
  const objects: ClusterObjects = {
    service: (_, name) => (name in services ? { spec: { ports: [{ port: 80 }] } } : undefined),
    slices: (_, name) => services[name]?.map(sliceOf) ?? [],
    secret: (_, name) => secrets[name],
    configMap: () => undefined,
  };
  const { table, problems } = ingressRules(ingresses, objects, limits);
  return { table, messages: [...problems.values()].flat().map(({ message }) => message) };
}
