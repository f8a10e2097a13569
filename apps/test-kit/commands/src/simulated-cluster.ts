import { type StartCluster } from '#diagnosis/check';
import { startInMemory, stopInMemory } from '../../src/in-memory-cluster';

/** Starts the cluster of `nestor check` in this process. */
export const startSimulatedCluster: StartCluster = async ({ cpu, memory }) => {
  const parts = await startInMemory({ nodes: 1, components: { 'node-agent': { NODE_CPU: cpu, NODE_MEMORY: memory } } });
  const { client, clock, quiescence } = parts;
  return {
    client,
    now: () => clock.now(),
    advance: (ms) => clock.advance(ms, () => quiescence.settle()),
    stop: () => stopInMemory(parts),
  };
};
