import { Global, Module, type Provider } from '@nestjs/common';
import { REQUEST } from '@nestjs/core';
import { type NodeAgentConfig, withDefaults } from './config';
import { type NodeAgentDependencies } from './dependencies';
import { KubeletMetrics } from './instrumentation/kubelet-metrics';
import { measuredRuntime } from './instrumentation/measured-runtime';
import {
  BUS,
  CLIENT,
  CLOCK,
  CONFIG,
  IMAGE_LOGINS,
  INFORMERS,
  LOGGER,
  NETWORK_HOOKS,
  RANDOM,
  READ_STATE,
  RECORDER,
  REGISTRY,
  RUNTIME,
} from './tokens';

/** What `createNodeAgent` was called with. Nest has it as the request of the node's context. */
export interface NodeScope extends NodeAgentDependencies {
  readonly config: NodeAgentConfig;
}

function fromScope(provide: symbol, useFactory: (scope: NodeScope) => unknown): Provider {
  return { provide, useFactory, inject: [REQUEST] };
}

const providers: Provider[] = [
  fromScope(CONFIG, ({ config }) => withDefaults(config)),
  fromScope(CLIENT, ({ client }) => client),
  fromScope(INFORMERS, ({ informers }) => informers),
  fromScope(IMAGE_LOGINS, ({ imageLogins }) => imageLogins ?? { credentialsFor: async () => [] }),
  fromScope(BUS, ({ bus }) => bus),
  fromScope(CLOCK, ({ clock }) => clock),
  fromScope(RANDOM, ({ random }) => random),
  fromScope(LOGGER, ({ logger, config }) => logger.child({ node: config.nodeName })),
  fromScope(REGISTRY, ({ metrics }) => metrics),
  fromScope(RECORDER, (scope) => scope.recorder('kubelet', scope.config.nodeName)),
  fromScope(READ_STATE, ({ readState, clock }) => readState ?? (() => ({ time: clock.now() }))),
  fromScope(NETWORK_HOOKS, (scope) => scope),
  KubeletMetrics,
  {
    provide: RUNTIME,
    useFactory: ({ runtime, clock }: NodeScope, metrics: KubeletMetrics) => measuredRuntime(runtime, clock, metrics),
    inject: [REQUEST, KubeletMetrics],
  },
];

/** Provides the configuration and dependencies of a node. A provider that needs any of them has one instance for each node. */
@Global()
@Module({ providers, exports: providers })
export class NodeScopeModule {}
