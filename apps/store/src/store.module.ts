import { type DynamicModule, Module } from '@nestjs/common';
import { Admission } from './admission';
import { Authenticator } from './authenticator';
import { CONFIG, DEPENDENCIES, type StoreServerConfig, type StoreServerDependencies } from './config';
import { GrpcServer } from './grpc/grpc-server';
import { JsonGateway } from './json-gateway/json-gateway';
import { Member } from './member';
import { createStoreServerMetrics, METRICS } from './metrics';
import { Rpc } from './rpc';
import { ServedMethods } from './served-methods';
import { StoreServer } from './store-server';

@Module({})
export class StoreModule {
  static with(config: StoreServerConfig, dependencies: StoreServerDependencies): DynamicModule {
    const { metrics, store, clock } = dependencies;
    return {
      module: StoreModule,
      providers: [
        { provide: CONFIG, useValue: config },
        { provide: DEPENDENCIES, useValue: dependencies },
        { provide: METRICS, useFactory: () => createStoreServerMetrics(metrics, store, clock) },
        Admission,
        Authenticator,
        GrpcServer,
        JsonGateway,
        Member,
        Rpc,
        ServedMethods,
        StoreServer,
      ],
    };
  }
}
