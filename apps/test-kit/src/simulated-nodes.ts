import { type Clock } from '#machinery';
import { createFakeRuntime, type FakeRuntime } from '#runtime';
import { type RunningCluster } from '../../composition';

type Agent = Awaited<ReturnType<RunningCluster['startAgent']>>;

/** What the API does not know about the nodes. */
export interface NodesState {
  readonly stopped: ReadonlySet<string>;
  /** The IDs of the containers that a test has made unready, with their nodes. */
  readonly unready: ReadonlyMap<string, string>;
}

/** The agents and runtimes of a test cluster. A new agent continues the containers that the statuses of its pods describe. */
export class SimulatedNodes {
  private readonly runtimes = new Map<string, FakeRuntime>();
  private readonly agents = new Map<string, Agent>();
  private readonly stopped = new Set<string>();
  private unready = new Map<string, string>();
  private startAgent!: RunningCluster['startAgent'];

  constructor(private readonly clock: Clock) {}

  get names(): string[] {
    return [...this.agents.keys()];
  }

  get state(): NodesState {
    return { stopped: new Set(this.stopped), unready: new Map(this.unready) };
  }

  /** Called for each start of an agent. */
  createRuntime(node: string): FakeRuntime {
    const runtime = createFakeRuntime({ clock: this.clock, random: Math.random });
    for (const [id, itsNode] of this.unready) if (itsNode === node) runtime.setReady(id, false);
    this.runtimes.set(node, runtime);
    return runtime;
  }

  /** Takes over the agents that the cluster has started. */
  adopt({ agents, startAgent }: RunningCluster): void {
    for (const [name, agent] of agents) this.agents.set(name, agent);
    this.startAgent = startAgent;
  }

  /** Throws an `Error` if the node does not run. */
  runtimeOf(node: string): FakeRuntime {
    this.agentOf(node);
    if (this.stopped.has(node)) throw new Error(`the node ${node} is stopped: call startNode first`);
    return this.runtimes.get(node)!;
  }

  setReady(node: string, containerId: string, isReady: boolean): void {
    this.runtimeOf(node).setReady(containerId, isReady);
    if (isReady) this.unready.delete(containerId);
    else this.unready.set(containerId, node);
  }

  /** Takes effect on the nodes that start afterwards. */
  restoreReadiness({ unready }: NodesState): void {
    this.unready = new Map(unready);
  }

  /** Does nothing if the node is stopped. */
  async stop(node: string): Promise<void> {
    const agent = this.agentOf(node);
    this.stopped.add(node);
    // Without the runtime, the agent would wait for containers that take time to stop.
    await Promise.all([agent.stop(), this.runtimes.get(node)?.close()]);
  }

  /** Does nothing if the node runs. */
  async start(node: string): Promise<void> {
    const former = this.agentOf(node);
    if (!this.stopped.has(node)) return;
    await former.stop();
    // With its former port the Node object stays as it is. Another process may have taken that port meanwhile.
    const agent = await this.startAgent(node, former.port).catch((error: unknown) => {
      if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error;
      return this.startAgent(node, 0);
    });
    this.agents.set(node, agent);
    this.stopped.delete(node);
  }

  async close(): Promise<void> {
    await Promise.all(this.names.map((node) => this.stop(node)));
  }

  private agentOf(node: string): Agent {
    const agent = this.agents.get(node);
    if (agent === undefined) throw new Error(`there is no node ${node}: the nodes are ${this.names.join(', ')}`);
    return agent;
  }
}
