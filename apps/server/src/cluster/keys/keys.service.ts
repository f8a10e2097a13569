import { Inject, Injectable, type OnModuleInit } from '@nestjs/common';
import { type ProcessName } from '#cluster';
import { delay, errorMessage, Semaphore, systemClock, UserError } from '#machinery';
import { type CaRotation, readRotation, writeRotation } from '#pki';
import { type RotationState } from '#servers-api/operations';
import { type Logger } from '#telemetry';
import { Lifetime } from '../../machine/lifetime';
import { LocalServer, LOGGER } from '../../machine/local-server';
import { describeFailure, type ModuleStatus } from '../../machine/module-status';
import { type RepeatedTask } from '../../machine/repeated-task';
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
  private renewal: RepeatedTask | undefined;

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
    this.renewal = this.lifetime.repeat({
      name: 'certificate-renewal',
      firstPauseMs: RENEWAL_CHECK_MS,
      pauseMs: RENEWAL_CHECK_MS,
      run: () => this.renew(),
      isReportedByOwner: true,
    });
  }

  async status(): Promise<ModuleStatus> {
    const { phase = 'done' } = (await this.read()) ?? {};
    return {
      lines: phase === 'done' ? [] : [`CA rotation: in the phase ${phase}; nestor pki rotate-ca completes it`],
      problems: describeFailure(
        'server-certificates-not-renewed',
        this.local.self.name,
        this.renewal?.failure?.message,
      ),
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

  private async renew(): Promise<void> {
    const certificates = await this.refreshKeys();
    if (certificates.length > 0) this.logger.info({ certificates }, 'certificates renewed');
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
