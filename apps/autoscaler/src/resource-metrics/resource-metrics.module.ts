import { Module } from '@nestjs/common';
import { ApiRegistry } from '#serving/extension-server';
import { UsageModule } from '../usage/usage.module';
import { NodesController } from './nodes.controller';
import { openApi } from './open-api';
import { PodsController } from './pods.controller';

const verbs = ['get', 'list'];

/** Serves `metrics.k8s.io`, from which `kubectl top` reads. */
@Module({ imports: [UsageModule], controllers: [NodesController, PodsController] })
export class ResourceMetricsModule {
  constructor(registry: ApiRegistry) {
    registry.add({
      group: 'metrics.k8s.io',
      version: 'v1beta1',
      groupPriorityMinimum: 100,
      versionPriority: 100,
      resources: [
        { name: 'nodes', singularName: '', namespaced: false, kind: 'NodeMetrics', verbs },
        { name: 'pods', singularName: '', namespaced: true, kind: 'PodMetrics', verbs },
      ],
      openApi,
    });
  }
}
