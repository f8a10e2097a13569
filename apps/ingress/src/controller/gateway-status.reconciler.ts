import { type ObjectClient } from '#client';
import {
  deepEqualSemantic,
  InjectClient,
  InjectClock,
  InjectWatches,
  KeyReconciler,
  type Watches,
  writeStatus,
} from '#controller';
import { type Clock, type DeepReadonly, formatTime, hasReason, type KubernetesObject, ignoring } from '#machinery';
import { conditionOf, ignoredFieldsCondition, presentFields } from '../rules/gateway/conditions';
import { gatewayController } from '../rules/gateway/gateway-rules';
import { supportedFeatures } from '../rules/gateway/supported-features';
import { type BackendTlsPolicy, type Condition, type GatewayClass, type RouteObject } from '../rules/gateway/types';
import { isOwnClass } from './gateway-api';
import { RoutingService } from './routing.service';

const ownClass = 'nestor';
const plurals = {
  GatewayClass: 'gatewayclasses',
  Gateway: 'gateways',
  ListenerSet: 'listenersets',
  BackendTLSPolicy: 'backendtlspolicies',
  GRPCRoute: 'grpcroutes',
  HTTPRoute: 'httproutes',
  TCPRoute: 'tcproutes',
  TLSRoute: 'tlsroutes',
  UDPRoute: 'udproutes',
} as const;

/** Writes the status of GatewayClasses, Gateways, routes and policies, and creates the GatewayClass `nestor` once the Gateway API is installed. */
@KeyReconciler({ name: 'gateway_status' })
export class GatewayStatusReconciler implements KeyReconciler {
  private hasClass = false;

  constructor(
    private readonly routing: RoutingService,
    @InjectClient() private readonly client: ObjectClient,
    @InjectClock() private readonly clock: Clock,
    @InjectWatches() private readonly watches: Watches,
  ) {}

  lead(): void {
    this.hasClass = false;
    this.routing.watchStatuses((key) => this.watches.queue.add(key));
  }

  /** @param key `GatewayClass/name`, or `Gateway/namespace/name` and the like for routes */
  async reconcile(key: string): Promise<void> {
    const [kind = '', ...path] = key.split('/');
    const plural = plurals[kind as keyof typeof plurals];
    const name = path.at(-1) ?? '';
    const namespace = path.length > 1 ? (path[0] ?? '') : '';
    const resource = this.routing.gatewayApi.resource(plural);
    const object = this.routing.gatewayApi.lister(plural)?.get(namespace, name) as
      | DeepReadonly<KubernetesObject & { status?: object }>
      | undefined;
    if (resource === undefined) return;
    if (object === undefined) return kind === 'GatewayClass' && name === ownClass ? this.createClass() : undefined;
    const wanted =
      kind === 'GatewayClass' ? classStatus(object as DeepReadonly<GatewayClass>) : this.statusOf(key, object);
    if (wanted === undefined) return;
    const status = withTimes(wanted, object.status, formatTime(this.clock.now())) as object;
    if (deepEqualSemantic(status, object.status)) return;
    try {
      await writeStatus<KubernetesObject>(this.client, resource, object, status);
    } catch (error) {
      if (!hasReason(error, 'Invalid') || !('supportedFeatures' in status)) throw error;
      // Older CRDs have another type for this field.
      const { supportedFeatures: _, ...others } = status;
      await writeStatus<KubernetesObject>(this.client, resource, object, others);
    }
  }

  private statusOf(key: string, object: DeepReadonly<KubernetesObject>): object | undefined {
    const { gateways, listenerSets, routes, policies } = this.routing.gatewayStatuses ?? {};
    const { parents, ancestors } = (object as DeepReadonly<RouteObject & BackendTlsPolicy>).status ?? {};
    const ofRoute = routes?.get(key);
    if (ofRoute !== undefined) return withOwn('parents', parents, ofRoute);
    const ofPolicy = policies?.get(key);
    if (ofPolicy !== undefined) return withOwn('ancestors', ancestors, ofPolicy);
    return gateways?.get(key) ?? listenerSets?.get(key);
  }

  private async createClass(): Promise<void> {
    const resource = this.routing.gatewayApi.resource('gatewayclasses');
    if (this.hasClass || resource === undefined) return;
    this.hasClass = true;
    const metadata = { name: ownClass };
    const spec = { controllerName: gatewayController };
    await ignoring(
      this.client.create(resource, {
        apiVersion: `${resource.group}/${resource.version}`,
        kind: 'GatewayClass',
        metadata,
        spec,
      }),
      'AlreadyExists',
    );
  }
}

/** Replaces the entries of this controller. Entries of other controllers, for their own Gateways, must be kept. */
function withOwn<T extends { readonly controllerName: string }>(
  field: string,
  current: readonly T[] = [],
  own: readonly T[],
): object | undefined {
  const others = current.filter(({ controllerName }) => controllerName !== gatewayController);
  return current.length === 0 && own.length === 0 ? undefined : { [field]: [...others, ...own] };
}

function classStatus(gatewayClass: DeepReadonly<GatewayClass>): object | undefined {
  if (!isOwnClass(gatewayClass)) return undefined;
  const observedGeneration = gatewayClass.metadata?.generation ?? 0;
  const ignored = ignoredFieldsCondition(presentFields({ 'spec.parametersRef': gatewayClass.spec.parametersRef }));
  return {
    conditions: [conditionOf('Accepted', undefined), ...ignored].map((one) => ({ ...one, observedGeneration })),
    supportedFeatures: supportedFeatures.map((name) => ({ name })),
  };
}

/** Gives conditions the time of their last transition: the old condition's time, unless its status has changed. */
function withTimes(wanted: unknown, old: unknown, now: string): unknown {
  if (Array.isArray(wanted)) {
    return wanted.map((item: unknown, index) =>
      withTimes(item, Array.isArray(old) ? counterpart(item, old, index) : undefined, now),
    );
  }
  if (typeof wanted !== 'object' || wanted === null) return wanted;
  const former = (typeof old === 'object' && old !== null ? old : {}) as Record<string, unknown>;
  const entries = Object.entries(wanted).map(([key, value]) => [key, withTimes(value, former[key], now)]);
  const result = Object.fromEntries(entries) as Record<string, unknown>;
  if ('observedGeneration' in wanted) {
    const { lastTransitionTime = now, status } = former as Partial<Condition>;
    result['lastTransitionTime'] = status === result['status'] ? lastTransitionTime : now;
  }
  return result;
}

/** The old condition of the same type, or listener of the same name. */
function counterpart(item: unknown, old: readonly unknown[], index: number): unknown {
  const idOf = (value: unknown): unknown =>
    (value as { type?: unknown; name?: unknown }).type ?? (value as { name?: unknown }).name;
  return idOf(item) === undefined ? old[index] : old.find((one) => idOf(one) === idOf(item));
}
