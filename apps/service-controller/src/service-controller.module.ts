import { Module } from '@nestjs/common';
import { EndpointsReconciler } from './endpoints/endpoints.reconciler';
import { LoadBalancerReconciler } from './load-balancers/load-balancer.reconciler';
import { EndpointSliceMirroringReconciler } from './mirroring/endpointslicemirroring.reconciler';
import { EndpointSliceReconciler } from './slices/endpointslice.reconciler';
import { TeamPoliciesReconciler } from './teams/team-policies.reconciler';

@Module({
  providers: [
    EndpointSliceReconciler,
    EndpointsReconciler,
    EndpointSliceMirroringReconciler,
    LoadBalancerReconciler,
    TeamPoliciesReconciler,
  ],
})
export class ServiceControllerModule {}
