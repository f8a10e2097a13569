import { type Ingress } from '#api';
import { type DeepReadonly } from '#machinery';
import { type Backends } from '../backends';
import { type ClusterObjects } from '../cluster-objects';
import { nginxPrefix } from './catalog';
import { localName } from './reader';

/** What the annotations of an Ingress can refer to. */
export interface AnnotationContext {
  readonly objects: ClusterObjects;
  readonly backends: Backends;
  /** Whether the oldest rule for a host is in the namespace of the Ingress. */
  readonly ownsHost: (host: string) => boolean;
  readonly usesExternalNames: boolean;
}

const references = {
  secrets: ['auth-secret', 'auth-tls-secret', 'proxy-ssl-secret'],
  configMaps: ['auth-proxy-set-headers', 'custom-headers'],
};

/** The objects of its own namespace that the annotations of an Ingress name, as `namespace/name`. */
export function referencedObjects({ metadata }: DeepReadonly<Ingress>, kind: keyof typeof references): string[] {
  const { namespace = '', annotations = {} } = metadata ?? {};
  return references[kind].flatMap((annotation) => {
    const name = localName(annotations[nginxPrefix + annotation]?.trim() ?? '', namespace);
    return name ? [`${namespace}/${name}`] : [];
  });
}
