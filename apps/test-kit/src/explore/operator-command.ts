import { randomUUID } from 'node:crypto';
import { stripVTControlCharacters } from 'node:util';
import { formatDuration } from '#machinery';
import { type ApiAccess } from '../api-access';
import { ClientProcess } from '../client-process';
import { durationMs } from '../duration';
import { type ClusterInMemory } from '../in-memory-cluster';
import { Listener } from '../proxy/listener';
import { Upstream } from '../proxy/upstream';
import { HttpBridge } from './http-bridge';
import { type ObservedConnection } from './observed-connection';
import { type OperatorInstance } from './operator-process';
import { type Scenario } from './types';

const START_LIMIT_MS = 60_000;
const BUSY_LIMIT_MS = 20_000;
const LONGEST_LINE = 400;

interface CommandParts extends Pick<ClusterInMemory, 'pki'> {
  readonly access: ApiAccess;
  readonly scenario: Scenario;
}

/** An operator in a process of its own. Only its traffic tells whether it has started, and whether it is idle. */
export class OperatorCommand implements OperatorInstance {
  private readonly token = randomUUID();
  private readonly bridge: HttpBridge;
  private readonly listener: Listener;
  private readonly idleMs: number;
  private process: ClientProcess | undefined;

  constructor(
    readonly connection: ObservedConnection,
    private readonly parts: CommandParts,
  ) {
    const upstream = new Upstream(parts.access, this.token);
    this.bridge = new HttpBridge(connection, upstream);
    this.listener = new Listener(parts.pki.certificates.apiserver, upstream, (...call) => this.bridge.serve(...call));
    this.idleMs = durationMs(parts.scenario.idleTime ?? '300ms');
  }

  get isIdle(): boolean {
    const { connection, bridge } = this;
    const isQuiet = bridge.watchesSince !== undefined && performance.now() - bridge.activeAt >= this.idleMs;
    return !connection.isBusy && (connection.isClosed || isQuiet);
  }

  /** @param onExit called if the operator exits by itself */
  async start(onLine: (line: string) => void, onExit: (code: number) => void): Promise<void> {
    const { access, scenario } = this.parts;
    const kubeconfig = access.kubeconfigWith(this.token, undefined, await this.listener.listen());
    this.process = await ClientProcess.start(scenario.command ?? [], { kubeconfig, stdio: ['ignore', 'pipe', 'pipe'] });
    const { child, ended } = this.process;
    const onText = (text: string): void => {
      for (const line of stripVTControlCharacters(text).split('\n').filter(Boolean))
        onLine(line.slice(0, LONGEST_LINE));
    };
    for (const stream of [child.stdout, child.stderr]) stream?.setEncoding('utf8').on('data', onText);
    // `end` reports a failure.
    ended.then((code) => this.connection.isClosed || onExit(code)).catch(() => undefined);
  }

  explainBusy(ms: number): string | undefined {
    const { watchesSince, lastActivity } = this.bridge;
    if (watchesSince === undefined) {
      const advice = 'it must use KUBECONFIG, and must not wait for a leader election';
      return ms > START_LIMIT_MS
        ? `the operator has opened no watch in ${formatDuration(START_LIMIT_MS)}: ${advice}`
        : undefined;
    }
    if (Math.min(ms, performance.now() - watchesSince) <= BUSY_LIMIT_MS + this.idleMs) return undefined;
    const problem = `in ${formatDuration(BUSY_LIMIT_MS)} it has not paused for the idle time of ${this.idleMs} ms`;
    return `the operator never becomes idle: ${problem}. Its last activity: ${lastActivity}`;
  }

  crash(): void {
    void this.connection.close();
    this.process?.signal('SIGKILL');
  }

  async end(): Promise<void> {
    this.crash();
    try {
      await this.process?.ended;
      while (this.connection.isBusy) await new Promise(setImmediate);
    } finally {
      // A process that has left the group may still have the pipes.
      for (const stream of this.process?.child.stdio ?? []) stream?.destroy();
      await this.listener.close();
    }
  }
}
