import { Controller } from '@nestjs/common';
import { type DashboardState } from '#dashboard-access';
import { pollUntil, systemClock, UserError } from '#machinery';
import { operations } from '#servers-api/operations';
import { CallerSignal, Operation } from '../api/operation';
import { LocalServer } from '../local-server';
import { askServer, NoResponseError } from '../supervisor-client';
import { LogServiceHost } from '../processes/log-service-host';
import { OptionalServices } from '../processes/optional-services';
import { DashboardDomain } from './dashboard-domain';

/** Shorter than the timeout of `askServer`. */
const WAIT_MS = 5_000;
const POLL_MS = 100;

/** Starts the dashboard for `nestor dashboard` on another machine, whose request a gateway has authorized. */
@Controller()
export class DashboardController {
  constructor(
    private readonly local: LocalServer,
    private readonly services: OptionalServices,
    private readonly logsHost: LogServiceHost,
    private readonly domain: DashboardDomain,
  ) {}

  /** Prefers the server of the log service, whose database has the history. While that server is down, this one stands in. */
  @Operation(operations.dashboard.start)
  async start(@CallerSignal() signal: AbortSignal): Promise<DashboardState> {
    const { directory, self } = this.local;
    const { address } = (await this.logsHost.find()) ?? self;
    try {
      if (address !== self.address)
        return await askServer(directory, address, operations.dashboard.startHere, {}, { signal });
    } catch (error) {
      if (!(error instanceof NoResponseError) || signal.aborted) throw error;
    }
    return this.startHere(signal);
  }

  @Operation(operations.dashboard.startHere)
  async startHere(@CallerSignal() signal: AbortSignal): Promise<DashboardState> {
    const { self, config } = this.local;
    const publicUrl = config.environmentOf('dashboard')['PUBLIC_URL'];
    this.services.request('dashboard');
    const url = await pollUntil(systemClock, { timeoutMs: WAIT_MS, intervalMs: POLL_MS, signal }, () => {
      const report = this.services.report().dashboard;
      if (report?.error !== undefined)
        throw new UserError(`the dashboard does not start on ${self.name}: ${report.error}`);
      return report?.url;
    });
    return { server: self.address, isReady: url !== undefined, publicUrl, domainUrl: await this.domain.findUrl() };
  }
}
