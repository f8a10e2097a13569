import { Module } from '@nestjs/common';
import { ApiRegistry } from '#serving/extension-server';
import { UsageModule } from '../usage/usage.module';
import { AdviceController } from './advice.controller';
import { group, version } from './recommendation';
import { UsageHistoryService } from './usage-history.service';

/** Recommends requests for containers from their observed usage. It never changes workloads. */
@Module({ imports: [UsageModule], controllers: [AdviceController], providers: [UsageHistoryService] })
export class AdviceModule {
  constructor(registry: ApiRegistry) {
    registry.add({
      group,
      version,
      groupPriorityMinimum: 100,
      versionPriority: 10,
      resources: [
        {
          name: 'recommendations',
          singularName: 'recommendation',
          namespaced: true,
          kind: 'Recommendation',
          verbs: ['get', 'list'],
        },
      ],
    });
  }
}
