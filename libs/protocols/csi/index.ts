/** Messages of the Container Storage Interface, and a client for the drivers of a node. See README.md. */
import { grpcService } from '#protocols/grpc';
import { NodeDefinition } from './src/generated/csi';
import { RegistrationDefinition } from './src/generated/pluginregistration';

export {
  NodeServiceCapability_RPC_Type as NodeCapability,
  type VolumeCapability,
  VolumeCapability_AccessMode_Mode as AccessMode,
  VolumeUsage_Unit as UsageUnit,
} from './src/generated/csi';
export { connectSocket, isNotFound, isRefusal, type SocketClient } from './src/socket-client';

export const nodeService = grpcService(NodeDefinition);
export const registrationService = grpcService(RegistrationDefinition);
