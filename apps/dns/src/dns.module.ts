import { type DynamicModule, Module } from '@nestjs/common';
import { ClusterView } from './cluster-view';
import { CONFIG, DEPENDENCIES, type DnsConfig, type DnsDependencies, ZONE } from './config';
import { DnsMetrics } from './metrics';
import { Resolver } from './resolver';
import { DnsServer } from './server';

@Module({})
export class DnsModule {
  static with(config: DnsConfig, dependencies: DnsDependencies): DynamicModule {
    return {
      module: DnsModule,
      providers: [
        { provide: CONFIG, useValue: config },
        { provide: DEPENDENCIES, useValue: dependencies },
        { provide: ZONE, useValue: (config.zone ?? 'cluster.local').toLowerCase() },
        ClusterView,
        DnsMetrics,
        DnsServer,
        Resolver,
      ],
    };
  }
}
