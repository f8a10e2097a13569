import { type Node, type Pod, resources } from '#api';
import { createInProcessBus } from '#bus';
import { FakeCluster, pod, type PodBuilder, settle } from '#testing';
import { type NodeAgentConfig } from '../config';
import { type NodeAgentDependencies } from '../dependencies';
import { type RunningNodeAgent } from '../node-agent';
import { createNodeAgent } from '../node-agent.module';
import { ScriptedRuntime } from './scripted-runtime';

/** An agent for node `n1`, with a fake cluster and a scripted runtime. */
export class AgentHarness {
  readonly cluster = new FakeCluster();
  readonly runtime = new ScriptedRuntime(this.cluster.clock);
  readonly bus = createInProcessBus({ clock: this.cluster.clock, random: () => 0 });
  agent: RunningNodeAgent | undefined;

  constructor() {
    this.cluster.hasGracefulPods = true;
    this.runtime.images.set('image:latest', { id: 'sha256:1', tags: ['image:latest'], digests: [], sizeBytes: 1 });
  }

  async start(config: Partial<NodeAgentConfig> = {}, deps: Partial<NodeAgentDependencies> = {}): Promise<this> {
    const shared = this.cluster.dependencies();
    this.agent = await createNodeAgent(
      { nodeName: 'n1', dataDir: '/nowhere', nodeIp: '192.0.2.1', usesHostFilesystem: false, ...config },
      { ...shared, bus: this.bus, runtime: this.runtime, ...deps },
    );
    const known = this.cluster.get(resources.nodes, 'n1') as Node | undefined;
    if (known !== undefined && known.spec?.podCIDR === undefined) {
      this.cluster.edit(resources.nodes, 'n1', (node) => (node.spec = { ...node.spec, podCIDR: '10.0.1.0/24' }));
    }
    await this.run(50);
    this.runtime.takeCalls();
    this.cluster.events.splice(0);
    return this;
  }

  /** A pod on this node whose image is present. */
  pod(name: string, change: (pod: Pod) => void = () => undefined): PodBuilder {
    return pod(name)
      .on('n1')
      .uid(`uid-${name}`)
      .with((object) => {
        object.spec!.containers[0]!.imagePullPolicy = 'IfNotPresent';
        object.metadata!.generation = 1;
        object.spec!.terminationGracePeriodSeconds = 30;
        change(object);
      });
  }

  /** Advances the clock, then gives real I/O a few rounds of the event loop. */
  async run(ms: number): Promise<void> {
    await this.cluster.clock.advance(ms);
    for (let round = 0; round < 5; round++) await settle();
  }

  status(name: string): NonNullable<Pod['status']> {
    return (this.cluster.get(resources.pods, `default/${name}`)?.status ?? {}) as NonNullable<Pod['status']>;
  }

  async stop(): Promise<void> {
    await this.agent?.stop();
    await this.bus.close();
  }
}
