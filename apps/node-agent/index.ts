export { type RunningNodeAgent } from './src/node-agent';
export { createNodeAgent } from './src/node-agent.module';
export { type NodeAgentConfig } from './src/config';
export { type NodeAgentDependencies } from './src/dependencies';
export {
  ensureNodeIdentity,
  type NodeIdentity,
  type NodeIdentityOptions,
  type RenewedCertificate,
} from './src/identity/node-identity';
export { joinCluster } from './src/join-cluster';
export { inspectHost, type NodeHost } from './src/node-host';
export { type NodesDependencies, runAgents, type RunningNodes } from './src/run-agents';
export { nodeNamesOf } from './src/settings';
