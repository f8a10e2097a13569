import { type EndpointSlice, type Node, resources, type Service } from '#api';
import { type ObjectClient } from '#client';
import {
  type Lister,
  deepEqualSemantic,
  type EventRecorder,
  InjectClient,
  InjectClock,
  InjectConfig,
  type Informer,
  InjectInformer,
  InjectLister,
  InjectRecorder,
  InjectWatches,
  KeyReconciler,
  type Watches,
  writeStatus,
} from '#controller';
import { type Clock, type DeepReadonly, findCondition, formatTime, ignoring, keyOf } from '#machinery';
import { announcerOf, conditionsWithAnnouncer, ingressService, isIngressSlice } from '#network';
import { type ServiceControllerConfig } from '../config';
import { assignPoolAddresses } from './assign-pool-addresses';
import { type Assignment, assignNodeAddresses, isOurs, serviceKeyOf } from './assign-addresses';

const KEY = 'load-balancers';
const BY_SERVICE = 'slices by service, for load balancers';

/** Assigns addresses to Services of type LoadBalancer. There is one key for all, since they share the ports of the nodes. */
@KeyReconciler({ name: 'service', workers: 1 })
export class LoadBalancerReconciler implements KeyReconciler {
  /** By Service: the last problem, to report each once. */
  private readonly problems = new Map<string, string>();
  private previous: ReadonlyMap<string, Assignment> = new Map();

  constructor(
    @InjectClient('service-controller') private readonly client: ObjectClient,
    @InjectRecorder('service-controller') private readonly recorder: EventRecorder,
    @InjectClock() private readonly clock: Clock,
    @InjectConfig() private readonly config: ServiceControllerConfig,
    @InjectLister(resources.services) private readonly services: Lister<Service>,
    @InjectLister(resources.nodes) private readonly nodes: Lister<Node>,
    @InjectInformer(resources.endpointSlices) private readonly slices: Informer<EndpointSlice>,
    @InjectWatches() watches: Watches,
  ) {
    const concerns = (service: DeepReadonly<Service> | undefined): boolean =>
      service !== undefined && (isOurs(service) || hasAddresses(service));
    watches.mapped(resources.services, (service, old) => (concerns(service) || concerns(old) ? [KEY] : []));
    watches.mapped(
      resources.nodes,
      () => [KEY],
      (node, old) => !deepEqualSemantic(relevant(node), relevant(old)),
    );
    watches.mapped(resources.endpointSlices, (slice) => {
      if (isIngressSlice(slice)) return [KEY];
      const [namespace = '', name = ''] = serviceKeyOf(slice).split('/');
      const service = this.services.get(namespace, name);
      return service !== undefined && isOurs(service) && service.spec?.externalTrafficPolicy === 'Local' ? [KEY] : [];
    });
    this.slices.addIndex(BY_SERVICE, (slice) => [serviceKeyOf(slice)]);
  }

  async reconcile(): Promise<void> {
    if (this.config.assignsNodeAddresses === false) return;
    const services = this.services.list();
    const { addressPool, lowestLocalhostPort } = this.config;
    const cluster = {
      services,
      previous: this.previous,
      nodes: this.nodes.list(),
      slicesOf: (service: DeepReadonly<Service>) => this.slices.lister.byIndex(BY_SERVICE, keyOf(service)),
      apiServers: this.slices.lister.get('default', 'kubernetes'),
      ingresses: this.slices.lister.byIndex(BY_SERVICE, keyOf({ metadata: ingressService })),
    };
    const assignments =
      addressPool === undefined
        ? assignNodeAddresses(cluster, lowestLocalhostPort)
        : assignPoolAddresses(addressPool, cluster);
    this.previous = assignments;
    for (const key of this.problems.keys()) if (!assignments.has(key)) this.problems.delete(key);
    for (const service of services) {
      const assignment = assignments.get(keyOf(service));
      if (assignment !== undefined) await this.assign(service, assignment);
      // The Service had another type before.
      else if (service.spec?.type !== 'LoadBalancer' && hasAddresses(service))
        await this.write(service, { ingress: [] });
    }
  }

  private async assign(service: DeepReadonly<Service>, assignment: Assignment): Promise<void> {
    const { ingress, problem, announcer } = assignment;
    const key = keyOf(service);
    if (problem !== undefined && this.problems.get(key) !== problem) {
      this.recorder.event(service, 'Warning', 'SyncLoadBalancerFailed', `Error syncing load balancer: ${problem}`);
      this.problems.set(key, problem);
    } else if (problem === undefined) this.problems.delete(key);
    const isSame = deepEqualSemantic(service.status?.loadBalancer?.ingress ?? [], ingress);
    if (isSame && announcerOf(service) === announcer) return;
    if (!(await this.write(service, assignment)) || problem !== undefined || isSame) return;
    if (ingress.length > 0) this.recorder.event(service, 'Normal', 'EnsuredLoadBalancer', 'Ensured load balancer');
    else {
      const message = 'There are no available nodes for LoadBalancer';
      this.recorder.event(service, 'Warning', 'UnAvailableLoadBalancer', message);
    }
  }

  /** @returns false if the Service is gone */
  private async write(service: DeepReadonly<Service>, { ingress, announcer }: Assignment): Promise<boolean> {
    const loadBalancer = ingress.length === 0 ? {} : { ingress };
    const { conditions: _former, ...status } = service.status ?? {};
    const conditions = conditionsWithAnnouncer(service, announcer, formatTime(this.clock.now()));
    const next = { ...status, ...(conditions.length === 0 ? {} : { conditions }), loadBalancer };
    return (await ignoring(writeStatus(this.client, resources.services, service, next), 'NotFound')) !== undefined;
  }
}

function hasAddresses({ status }: DeepReadonly<Service>): boolean {
  return (status?.loadBalancer?.ingress ?? []).length > 0;
}

/** What the addresses depend on. Most updates of nodes are heartbeats. */
function relevant({ metadata, status }: DeepReadonly<Node>): object {
  const ready = findCondition(status, 'Ready')?.status;
  return { labels: metadata?.labels, addresses: status?.addresses, ready, port: status?.daemonEndpoints };
}
