/** The API server: see README.md. */
export { createGateway, type GatewayDependencies, type RunningGateway } from './src/gateway';
export { gatewayBusIdentity } from './src/transport/bus/gateway-identity';
export { type GatewayConfig } from './src/config';
export { type ClusterConnections, connectGateway, featuresOf, gatewayConfig } from './src/from-settings';
export { decryptWith } from './src/storage/encryption';
export { storeReporters } from './src/store-reporters';
