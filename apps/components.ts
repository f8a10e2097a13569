import { type AnyComponent } from '#process';
import { component as autoscaler } from './autoscaler/component';
import { component as cronJobController } from './cronjob-controller/component';
import { component as daemonSetController } from './daemonset-controller/component';
import { component as dashboard } from './dashboard/component';
import { component as deploymentController } from './deployment-controller/component';
import { component as dns } from './dns/component';
import { component as federation } from './federation/component';
import { gatewayOf } from './gateway/component';
import { component as ingress } from './ingress/component';
import { component as jobController } from './job-controller/component';
import { component as loadBalancer } from './load-balancer/component';
import { component as logs } from './logs/component';
import { component as nodeAgent } from './node-agent/component';
import { component as nodeController } from './node-controller/component';
import { component as releaseController } from './release-controller/component';
import { component as replicaSetController } from './replicaset-controller/component';
import { component as resourceController } from './resource-controller/component';
import { component as scheduler } from './scheduler/component';
import { component as serviceController } from './service-controller/component';
import { component as statefulSetController } from './statefulset-controller/component';
import { component as store } from './store/component';
import { component as volumeController } from './volume-controller/component';

export { nodeAgent };
export const gateway = gatewayOf(() => components);

/**
 * All components, in the order of their start. `nestor up`, `nestor run`, `nestor pki init`, `cluster.yaml`, the default roles, the permissions on
 * the bus and the documentation follow this list.
 */
export const components: readonly AnyComponent[] = [
  store,
  gateway,
  loadBalancer,
  resourceController,
  nodeController,
  replicaSetController,
  deploymentController,
  statefulSetController,
  jobController,
  cronJobController,
  daemonSetController,
  serviceController,
  volumeController,
  releaseController,
  autoscaler,
  scheduler,
  federation,
  dns,
  nodeAgent,
  logs,
  ingress,
  dashboard,
];

/** The controllers and the scheduler that a cluster of this kind runs from its start. */
export function electedComponents(kind: 'cluster' | 'servers' | 'federation' = 'cluster'): AnyComponent[] {
  const kinds = kind === 'servers' ? ['cluster', 'servers'] : [kind];
  return components.filter(
    ({ isElected, runsIn = ['cluster'] }) => isElected && runsIn.some((one) => kinds.includes(one)),
  );
}
