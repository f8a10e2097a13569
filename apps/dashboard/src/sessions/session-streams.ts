import { type BeforeApplicationShutdown, Injectable, type OnApplicationBootstrap } from '@nestjs/common';
import { type ControllerDependencies, InjectDependencies } from '#controller';
import { PeriodicTask, tooManyRequests } from '#machinery';
import { Gauge } from '#telemetry';
import { SessionStore } from './session-store';

const MAX_OF_SESSION = 250;
const CHECK_MS = 60_000;

/** Closes the watches, log streams and terminals of a session when the session ends. */
@Injectable()
export class SessionStreams implements OnApplicationBootstrap, BeforeApplicationShutdown {
  /** Functions that end a stream, by session ID. */
  private readonly streams = new Map<string, Set<() => void>>();
  private readonly checks: PeriodicTask;

  constructor(
    private readonly store: SessionStore,
    @InjectDependencies() private readonly dependencies: ControllerDependencies,
  ) {
    this.checks = new PeriodicTask(dependencies.clock, CHECK_MS, () => this.check());
    const gauge: Gauge = new Gauge({
      name: 'nestor_dashboard_streams',
      help: 'Open requests and WebSockets of browsers to the API server.',
      registers: [dependencies.metrics],
      collect: () => gauge.set([...this.streams.values()].reduce((sum, { size }) => sum + size, 0)),
    });
  }

  onApplicationBootstrap(): void {
    this.checks.start();
  }

  beforeApplicationShutdown(): void {
    void this.checks.stop();
    for (const id of [...this.streams.keys()]) this.close(id);
  }

  /**
   * @param end ends the stream; called at most once
   * @returns a function to call when the stream has ended by itself
   * @throws TooManyRequests
   */
  add(sessionId: string, end: () => void): () => void {
    const streams = this.streams.get(sessionId) ?? new Set();
    if (streams.size >= MAX_OF_SESSION) throw tooManyRequests(`the session has ${MAX_OF_SESSION} open requests`, 1);
    this.streams.set(sessionId, streams.add(end));
    return () => {
      streams.delete(end);
      if (streams.size === 0 && this.streams.get(sessionId) === streams) this.streams.delete(sessionId);
    };
  }

  close(sessionId: string): void {
    const streams = this.streams.get(sessionId) ?? [];
    this.streams.delete(sessionId);
    for (const end of streams) end();
  }

  /** Closes the streams of sessions that have expired or that another replica has ended. */
  private async check(): Promise<void> {
    try {
      const ids = [...this.streams.keys()];
      const existing = ids.length === 0 ? new Set() : await this.store.existing(ids);
      for (const id of ids) if (!existing.has(id)) this.close(id);
    } catch (error) {
      this.dependencies.logger.warn({ err: error }, 'cannot check the sessions of open streams');
    }
  }
}
