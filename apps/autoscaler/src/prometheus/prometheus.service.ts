import { Injectable, type OnModuleDestroy } from '@nestjs/common';
import { readFile } from 'node:fs/promises';
import { type ControllerDependencies, InjectConfig, InjectDependencies } from '#controller';
import { serviceUnavailable } from '#machinery';
import { readResponse, type Sample } from './response';
import { PrometheusConnection } from './connection';
import { type PrometheusConfig } from './prometheus-config';

/** Less than the deadline of requests on the bus, so that clients get the reason. */
const timeLimitMs = 5_000;
/** Prometheus itself ends expensive queries, and says so. */
const queryTimeout = '4s';
/** After a query without a response, others fail at once, so that they do not keep autoscalers with other metrics waiting. */
const pauseMs = 10_000;

/** Sends queries to the Prometheus server of the configuration. */
@Injectable()
export class PrometheusService implements OnModuleDestroy {
  private readonly connection: PrometheusConnection | undefined;
  private pausedUntil = -Infinity;
  private readonly stopping = new AbortController();

  constructor(
    @InjectConfig() private readonly config: { readonly prometheus?: PrometheusConfig },
    @InjectDependencies() private readonly dependencies: ControllerDependencies,
  ) {
    const { prometheus } = config;
    this.connection = prometheus && new PrometheusConnection(prometheus.url, prometheus.caPem);
  }

  get isConfigured(): boolean {
    return this.connection !== undefined;
  }

  onModuleDestroy(): void {
    this.stopping.abort();
  }

  /**
   * The current values of an expression.
   * @throws ServiceUnavailable with the reason, which users see in the conditions of their autoscalers
   */
  async query(expression: string): Promise<readonly Sample[]> {
    const { clock, logger } = this.dependencies;
    if (this.connection === undefined) throw serviceUnavailable('no Prometheus server is configured (PROMETHEUS_URL)');
    if (clock.monotonic() < this.pausedUntil) throw serviceUnavailable(noResponse);
    const limit = new AbortController();
    const timer = clock.setTimer(timeLimitMs, () => limit.abort());
    try {
      const headers = await this.credentials();
      const form = { query: expression, timeout: queryTimeout };
      const signal = AbortSignal.any([limit.signal, this.stopping.signal]);
      return readResponse(await this.connection.post('api/v1/query', form, headers, signal));
    } catch (error) {
      logger.debug({ err: error, expression }, 'a query to Prometheus failed');
      if (limit.signal.aborted) this.pausedUntil = clock.monotonic() + pauseMs;
      throw serviceUnavailable(limit.signal.aborted ? noResponse : reasonOf(error as NodeJS.ErrnoException));
    } finally {
      timer.cancel();
    }
  }

  private async credentials(): Promise<Readonly<Record<string, string>>> {
    const { tokenFile } = this.config.prometheus ?? {};
    return tokenFile === undefined ? {} : { authorization: `Bearer ${(await readFile(tokenFile, 'utf8')).trim()}` };
  }
}

const noResponse = `Prometheus does not respond within ${timeLimitMs / 1000} s`;

/** The text for the autoscaler's conditions. Without addresses and paths, because many users may read conditions. */
function reasonOf({ code, syscall, message }: NodeJS.ErrnoException): string {
  if (code === undefined) return message;
  return syscall === 'open' || syscall === 'read'
    ? `the file with the token for Prometheus cannot be read (${code})`
    : `Prometheus is not reachable (${code})`;
}
