import { type INestApplicationContext, Module } from '@nestjs/common';
import { ContextIdFactory, NestFactory } from '@nestjs/core';
import { type NodeAgentConfig } from './config';
import { type NodeAgentDependencies } from './dependencies';
import { ImagesModule } from './images/images.module';
import { LogsModule } from './logs/logs.module';
import { MetricsModule } from './metrics/metrics.module';
import { NodeAgent, type RunningNodeAgent } from './node-agent';
import { type NodeScope, NodeScopeModule } from './node-scope.module';
import { NodeModule } from './node/node.module';
import { PodsModule } from './pods/pods.module';
import { ProbesModule } from './probes/probes.module';
import { ServerModule } from './server/server.module';
import { VolumesModule } from './volumes/volumes.module';

@Module({
  imports: [
    NodeScopeModule,
    NodeModule,
    ImagesModule,
    VolumesModule,
    ProbesModule,
    LogsModule,
    MetricsModule,
    PodsModule,
    ServerModule,
  ],
  providers: [NodeAgent],
})
class NodeAgentModule {}

/**
 * All nodes of a process share one application, in which each node is a context. An application for each node would take four times the
 * CPU time and 150 KiB more. The application holds no resources, and nothing of an agent that is no longer referenced.
 */
let application: Promise<INestApplicationContext> | undefined;

/**
 * Starts the agent of one node. Resolves after the first attempt to register the node; if that fails, the agent keeps
 * trying. If the start fails, everything that has started is stopped, and the runtime is closed.
 */
export async function createNodeAgent(
  config: NodeAgentConfig,
  dependencies: NodeAgentDependencies,
): Promise<RunningNodeAgent> {
  let agent: NodeAgent | undefined;
  try {
    application ??= NestFactory.createApplicationContext(NodeAgentModule, { logger: false, abortOnError: false });
    const nodes = await application;
    const context = ContextIdFactory.create();
    nodes.registerRequestByContextId<NodeScope>({ ...dependencies, config }, context);
    agent = await nodes.resolve<NodeAgent>(NodeAgent, context);
    return await agent.start();
  } catch (error) {
    await (agent?.stop() ?? dependencies.runtime.close()).catch((failure: unknown) => {
      dependencies.logger.warn({ err: failure, node: config.nodeName }, 'cannot stop the agent whose start has failed');
    });
    throw error;
  }
}
