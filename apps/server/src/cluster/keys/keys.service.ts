import { Inject, Injectable, type OnModuleInit } from '@nestjs/common';
import { type ProcessName } from '#cluster';
import { delay, errorMessage, Semaphore, systemClock, UserError } from '#machinery';
import { type CaRotation, readRotation, writeRotation } from '#pki';
import { type RotationState, type StatusSection } from '#servers-api/operations';
import { type Logger } from '#telemetry';
import { Lifetime } from '../../machine/lifetime';
import { LocalServer, LOGGER } from '../../machine/local-server';
import { ServerList } from '../../machine/server-list';
import { ProcessGroup } from '../../machine/processes/process-group';
import { objectionTo, stepOf } from './rotation-state';
import { ensureServerKeys } from './server-keys';

/** Certificates are renewed ten weeks before they expire. */
const RENEWAL_CHECK_MS = 3_600_000;
/** Components read their certificate files every minute. */
const RELOAD_MS = 65_000;
/** These carry the traffic of Services or of the bus, and follow a rotation without a restart. */
const neverRestarted: readonly ProcessName[] = ['nats', 'node-agent', 'ingress'];

/** Renews this server's certificates, and carries out its part of `nestor pki rotate-ca`. */
@Injectable()
export class KeysService implements OnModuleInit {
  private readonly changes = new Semaphore(1);
  private readonly updates = new Semaphore(1);
  private renewalProblem: string | undefined;

  constructor(
    private readonly local: LocalServer,
    private readonly servers: ServerList,
    private readonly processes: ProcessGroup,
    private readonly lifetime: Lifetime,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  /** Other providers can use the certificates from `onApplicationBootstrap` on. */
  async onModuleInit(): Promise<void> {
    await this.refreshKeys().catch((error: unknown) => {
      throw new UserError(`cannot prepare the certificates: ${errorMessage(error)}`, { cause: error });
    });
    this.servers.onChange(() => {
      this.refreshKeys().catch((error: unknown) =>
        this.logger.error({ err: error }, 'cannot update the configuration'),
      );
    });
    this.lifetime.track(this.renewUntilStopped());
  }

  async status(): Promise<StatusSection> {
    const { phase = 'done' } = (await this.read()) ?? {};
    return {
      lines: phase === 'done' ? [] : [`CA rotation: in the phase ${phase}; nestor pki rotate-ca completes it`],
      problems: this.renewalProblem === undefined ? [] : [`cannot renew the certificates: ${this.renewalProblem}`],
    };
  }

  read(): Promise<RotationState | undefined> {
    return readRotation(this.local.directory.authority);
  }

  /** Goes on if the caller disappears, so that no process stays down. */
  advance(wanted: CaRotation): Promise<void> {
    return this.changes.run(() => this.enterPhase(wanted));
  }

  /** Updates certificates and `nats.conf` for the current servers. Returns the names of the new certificates. */
  private refreshKeys(): Promise<readonly string[]> {
    return this.updates.run(async () => {
      const issued = await ensureServerKeys(this.local, this.servers.current());
      this.processes.reloadNats();
      return issued;
    });
  }

  private async renewUntilStopped(): Promise<void> {
    const { signal } = this.lifetime;
    const { logger } = this;
    for (;;) {
      await this.lifetime.pause(RENEWAL_CHECK_MS);
      if (signal.aborted) return;
      try {
        const certificates = await this.refreshKeys();
        if (certificates.length > 0) logger.info({ certificates }, 'certificates renewed');
        this.renewalProblem = undefined;
      } catch (error) {
        logger.error({ err: error }, 'certificates not renewed, next attempt in an hour');
        this.renewalProblem = errorMessage(error);
      }
    }
  }

  private async enterPhase(wanted: CaRotation): Promise<void> {
    const own = await this.read();
    const objection = objectionTo(wanted, own);
    if (objection !== undefined) throw new UserError(objection);
    if (own?.isLoaded && stepOf(own) === stepOf(wanted)) return;
    const write = (state: RotationState): Promise<void> => writeRotation(this.local.directory.authority, state);
    if (wanted.phase !== 'done') {
      await write({ ...wanted, isLoaded: false });
      await this.load(wanted);
    }
    await write({ ...wanted, isLoaded: true });
  }

  private async load({ phase }: CaRotation): Promise<void> {
    const { signal } = this.lifetime;
    const { processes } = this;
    await this.refreshKeys();
    const reloadedAt = systemClock.monotonic() + RELOAD_MS;
    // Servers read the CAs of their clients only at the start.
    for (const name of processes.names()) if (!neverRestarted.includes(name)) await processes.restart(name);
    if (phase === 'reissue' && processes.names().includes('ingress'))
      await delay(systemClock, Math.max(0, reloadedAt - systemClock.monotonic()), signal);
  }
}
