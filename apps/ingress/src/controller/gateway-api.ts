import { type CustomResourceDefinition, customResources, type Namespace, type Resource, resources } from '#api';
import { type Informer, type InformerFactory, type Lister } from '#controller';
import { type DeepReadonly, type KubernetesObject, tryLabelSelector } from '#machinery';
import { gatewayController, type GatewayObjects } from '../rules/gateway/gateway-rules';
import { ReferenceGrants } from '../rules/gateway/reference-grants';
import {
  type BackendTlsPolicy,
  type Gateway,
  type GatewayClass,
  gatewayGroup,
  type ListenerSet,
  type ReferenceGrant,
  type RouteObject,
} from '../rules/gateway/types';

/** The kinds with an effect, by their plural names. */
interface GatewayKinds {
  readonly gatewayclasses: GatewayClass;
  readonly gateways: Gateway;
  readonly listenersets: ListenerSet;
  readonly backendtlspolicies: BackendTlsPolicy;
  readonly referencegrants: ReferenceGrant;
  readonly grpcroutes: RouteObject;
  readonly httproutes: RouteObject;
  readonly tcproutes: RouteObject;
  readonly tlsroutes: RouteObject;
  readonly udproutes: RouteObject;
}

const routePlurals = ['grpcroutes', 'httproutes', 'tcproutes', 'tlsroutes', 'udproutes'] as const;
const plurals: readonly (keyof GatewayKinds)[] = [
  'gatewayclasses',
  'gateways',
  'listenersets',
  'backendtlspolicies',
  'referencegrants',
  ...routePlurals,
];

interface WatchedKind {
  readonly factory: InformerFactory;
  readonly resource: Resource<KubernetesObject>;
  readonly informer: Informer<KubernetesObject>;
}

/** The objects of the Gateway API, as long as its CRDs are installed. */
export class GatewayApi {
  private readonly crds: Informer<CustomResourceDefinition>;
  private readonly namespaces: Informer<Namespace>;
  private readonly parts = new Map<string, WatchedKind>();
  private readonly removals: (() => void)[];

  /** @param onChange called for every change of an object or CRD */
  constructor(
    private readonly informers: InformerFactory,
    private readonly onChange: () => void,
  ) {
    this.crds = informers.informer(resources.customResourceDefinitions);
    this.namespaces = informers.informer(resources.namespaces);
    const follow = (crd: DeepReadonly<CustomResourceDefinition>): void => this.follow(crd);
    this.removals = [
      this.crds.addHandler({
        onAdd: follow,
        onUpdate: follow,
        onDelete: (crd) => this.forget(crd),
      }),
    ];
  }

  resource<K extends keyof GatewayKinds>(plural: K): Resource<GatewayKinds[K]> | undefined {
    return this.parts.get(plural)?.resource as unknown as Resource<GatewayKinds[K]> | undefined;
  }

  lister<K extends keyof GatewayKinds>(plural: K): Lister<GatewayKinds[K]> | undefined {
    return this.parts.get(plural)?.informer.lister as unknown as Lister<GatewayKinds[K]> | undefined;
  }

  /** Resolves when all caches are complete. */
  async synced(): Promise<void> {
    await Promise.all([this.crds.waitFor(0), this.namespaces.waitFor(0)]);
    await Promise.all([...this.parts.values()].map(({ informer }) => informer.waitFor(0)));
  }

  objects(): Omit<GatewayObjects, 'objects'> {
    const classes = (this.lister('gatewayclasses')?.list() ?? []).filter(isOwnClass);
    const names = new Set(classes.map(({ metadata }) => metadata.name));
    return {
      gateways: (this.lister('gateways')?.list() ?? []).filter(({ spec }) => names.has(spec.gatewayClassName)),
      listenerSets: this.lister('listenersets')?.list() ?? [],
      backendTlsPolicies: this.lister('backendtlspolicies')?.list() ?? [],
      routes: routePlurals.flatMap((plural) => this.lister(plural)?.list() ?? []),
      grants: new ReferenceGrants(this.lister('referencegrants')?.list() ?? []),
      hasLabels: (namespace, selector) => {
        const found = this.namespaces.lister.get('', namespace);
        return found !== undefined && matches(selector, found.metadata.labels ?? {});
      },
    };
  }

  async stop(): Promise<void> {
    for (const remove of this.removals) remove();
    await Promise.all([...this.parts.values()].map(({ factory }) => factory.stop()));
  }

  private follow(crd: DeepReadonly<CustomResourceDefinition>): void {
    const plural = pluralOf(crd);
    if (plural === undefined) return;
    const served = customResources(crd);
    const resource = ['v1', 'v1beta1'].flatMap((version) => served.find((one) => one.version === version) ?? [])[0];
    if (resource?.version === this.parts.get(plural)?.resource.version) return;
    this.forget(crd);
    if (resource === undefined) return;
    const factory = this.informers.temporary();
    const informer = factory.informer(resource);
    this.parts.set(plural, { factory, resource, informer });
    informer.addHandler({ onAdd: this.onChange, onUpdate: this.onChange, onDelete: this.onChange });
    this.onChange();
  }

  private forget(crd: DeepReadonly<CustomResourceDefinition>): void {
    const plural = pluralOf(crd);
    const part = plural === undefined ? undefined : this.parts.get(plural);
    if (plural === undefined || part === undefined) return;
    this.parts.delete(plural);
    void part.factory.stop();
    this.onChange();
  }
}

/** An invalid selector selects nothing. */
function matches(selector: object, labels: Readonly<Record<string, string>>): boolean {
  return tryLabelSelector(selector)?.matches(labels) ?? false;
}

export function isOwnClass({ spec }: DeepReadonly<GatewayClass>): boolean {
  return spec.controllerName === gatewayController;
}

function pluralOf({ spec }: DeepReadonly<CustomResourceDefinition>): keyof GatewayKinds | undefined {
  return spec.group === gatewayGroup ? plurals.find((plural) => plural === spec.names.plural) : undefined;
}
