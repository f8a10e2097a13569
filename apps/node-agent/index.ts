import { NestFactory } from '@nestjs/core';
import { type RunningNodeAgent } from './src/agent';
import { type NodeAgentConfig } from './src/config';
import { type NodeAgentDependencies } from './src/dependencies';
import { NodeAgentModule, NodeAgentService } from './src/node-agent.module';

export { type RunningNodeAgent } from './src/agent';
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

/**
 * Starts the agent of one node. Resolves after the first attempt to register the node; if that fails, the agent keeps
 * trying.
 */
export async function createNodeAgent(
  config: NodeAgentConfig,
  dependencies: NodeAgentDependencies,
): Promise<RunningNodeAgent> {
  const context = await NestFactory.createApplicationContext(NodeAgentModule.with(config, dependencies), {
    logger: false,
    abortOnError: false,
  });
  const agent = await context.get(NodeAgentService).start();
  let stopped: Promise<void> | undefined;
  const stop = async (): Promise<void> => {
    await agent.stop();
    await context.close();
  };
  return { ...agent, stop: () => (stopped ??= stop()) };
}
