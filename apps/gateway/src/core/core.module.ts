import { type DynamicModule, Global, Module } from '@nestjs/common';
import { type Bus, createInProcessBus } from '#bus';
import { createBusClient, type ObjectClient } from '#client';
import { type LeaderElector, LoopSupervisor } from '#controller';
import { type Clock } from '#machinery';
import { type KeyValueStore } from '#store';
import { type Logger } from '#telemetry';
import { type GatewayConfig } from '../config';
import { CacheFeed } from './cache/cache-feed';
import { type ClusterParts } from './cluster-parts';
import { GatewayStatus } from './gateway-status';
import { GatewayMetrics } from './metrics/gateway-metrics';
import { apiServerUser } from './request/write-context';
import { ResourceTable } from './resources/resource-table';
import { BUS, CLIENT, CLOCK, CLUSTER_PARTS, CONFIG, ELECTOR, LOGGER, LOOPBACK, RANDOM, STORE } from './tokens';

export interface CoreOptions {
  readonly config: GatewayConfig;
  readonly store: KeyValueStore;
  readonly bus: Bus;
  readonly logger: Logger;
  readonly clock: Clock;
  readonly random: () => number;
  readonly publisherElector: (client: ObjectClient) => LeaderElector;
  readonly parts?: ClusterParts;
}

/** What all modules use: the arguments of `createGateway`, the watch cache and the metrics. It starts first and stops last. */
@Global()
@Module({})
export class CoreModule {
  static forRoot(options: CoreOptions): DynamicModule {
    const { config, store, bus, logger, clock, random, publisherElector, parts = {} } = options;
    const loopback = createInProcessBus({ clock, random, logger });
    const client = createBusClient({ bus: loopback, user: apiServerUser, clock, random, userAgent: 'kube-apiserver' });
    const providers = [
      { provide: CONFIG, useValue: config },
      { provide: STORE, useValue: store },
      { provide: BUS, useValue: bus },
      { provide: LOGGER, useValue: logger },
      { provide: CLOCK, useValue: clock },
      { provide: RANDOM, useValue: random },
      { provide: LOOPBACK, useValue: loopback },
      { provide: CLIENT, useValue: client },
      { provide: ELECTOR, useValue: publisherElector(client) },
      { provide: CLUSTER_PARTS, useValue: parts },
      { provide: LoopSupervisor, useValue: new LoopSupervisor({ clock, random, logger }) },
      CacheFeed,
      ResourceTable,
      GatewayMetrics,
      GatewayStatus,
    ];
    return { module: CoreModule, providers, exports: providers };
  }
}
