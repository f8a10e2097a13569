import { Inject, Injectable } from '@nestjs/common';
import {
  authService,
  clusterService,
  electionService,
  healthService,
  kvService,
  leaseService,
  lockService,
  maintenanceService,
  watchService,
} from '#protocols/etcd';
import { authMethods } from './auth-service';
import { clusterMethods } from './cluster-service';
import { CONFIG, DEPENDENCIES, type StoreServerConfig, type StoreServerDependencies } from './config';
import { electionMethods, observeMethods } from './election-service';
import { healthMethods, watchHealthMethods } from './health-service';
import { serveKeepAlive } from './lease-keep-alive';
import { lockMethods } from './lock-service';
import { maintenanceMethods, snapshotMethods, statusMethods } from './maintenance-service';
import { Member } from './member';
import { METRICS, type StoreServerMetrics } from './metrics';
import { type EncodableRange } from './range-response';
import { type ServedMethod, streamingMethods, unaryMethods } from './served-method';
import { kvMethods, leaseMethods } from './unary-services';
import { serveWatch } from './watch/serve-watch';

/** `EncodableRange` has its own encoder. The JSON gateway does not need it. */
const rangeMethod = { ...kvService.range, responseSerialize: (response: EncodableRange) => response.encode() };

/** All methods, for gRPC and for the JSON gateway. */
@Injectable()
export class ServedMethods {
  readonly byPath: ReadonlyMap<string, ServedMethod>;

  constructor(
    @Inject(CONFIG) { progressNotifyMs = 10 * 60_000 }: StoreServerConfig,
    @Inject(DEPENDENCIES) { store, clock }: StoreServerDependencies,
    @Inject(METRICS) metrics: StoreServerMetrics,
    member: Member,
  ) {
    const { administration } = store;
    const watching = { store, member, clock, metrics, progressNotifyMs };
    const methods: ServedMethod[] = [
      ...unaryMethods({ ...kvService, range: rangeMethod }, kvMethods(member)),
      ...unaryMethods(leaseService, leaseMethods(store, member)),
      {
        kind: 'bidi_stream',
        definition: leaseService.leaseKeepAlive as never,
        handle: (stream, call) => serveKeepAlive(stream, call, member),
      },
      {
        kind: 'bidi_stream',
        // The watch session encodes responses itself, because it needs their size for flow control.
        definition: { ...watchService.watch, responseSerialize: (message: Buffer) => message } as never,
        handle: (stream, call) => serveWatch(stream, call, watching),
      },
      ...unaryMethods(clusterService, clusterMethods(member, store.cluster)),
      ...unaryMethods(maintenanceService, statusMethods(member, administration)),
      ...unaryMethods(healthService, healthMethods),
      ...streamingMethods(healthService, watchHealthMethods),
      ...unaryMethods(lockService, lockMethods(member)),
      ...unaryMethods(electionService, electionMethods(member)),
      ...streamingMethods(electionService, observeMethods(member)),
      ...(administration === undefined
        ? []
        : [
            ...unaryMethods(maintenanceService, maintenanceMethods(member, administration, store.cluster)),
            ...streamingMethods(maintenanceService, snapshotMethods(member, administration)),
            ...unaryMethods(authService, authMethods(member, administration)),
          ]),
    ];
    this.byPath = new Map(methods.map((method) => [method.definition.path, method]));
  }
}
