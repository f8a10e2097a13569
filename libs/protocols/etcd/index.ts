/**
 * The messages and services of etcd's v3 gRPC API, for the server and for clients of any etcd. 64-bit numbers are `bigint`. Bytes
 * are `Uint8Array`; the bytes of a decoded message are views of the received buffer. See README.md.
 */
import { grpcService } from '#protocols/grpc';
import {
  AuthDefinition,
  ClusterDefinition,
  KVDefinition,
  LeaseDefinition,
  MaintenanceDefinition,
  WatchDefinition,
} from './src/generated/etcdserverpb';
import { HealthDefinition } from './src/generated/health';
import { ElectionDefinition } from './src/generated/v3electionpb';
import { LockDefinition } from './src/generated/v3lockpb';

export * as authpb from './src/generated/authpb';
export * as etcdserverpb from './src/generated/etcdserverpb';
export * as health from './src/generated/health';
export * as mvccpb from './src/generated/mvccpb';
export * as v3electionpb from './src/generated/v3electionpb';
export { messageFields, methodTypes } from './src/generated/fields';
export { type Field } from './src/message-fields';

export const kvService = grpcService(KVDefinition);
export const watchService = grpcService(WatchDefinition);
export const leaseService = grpcService(LeaseDefinition);
export const clusterService = grpcService(ClusterDefinition);
export const authService = grpcService(AuthDefinition);
export const lockService = grpcService(LockDefinition);
export const electionService = grpcService(ElectionDefinition);
export const healthService = grpcService(HealthDefinition);
export const maintenanceService = grpcService(MaintenanceDefinition);
export { keyOf, keyBytes, sortTargets, sortOrders, compareResults, compareTargets } from './src/conversions';
