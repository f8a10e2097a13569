import { type ProcessName } from '#cluster';
import { delay, errorMessage, Semaphore, systemClock } from '#machinery';
import { type CaRotation, readRotation, writeRotation } from '#pki';
import { UserError } from '#terminal';
import { type RunningTask, type Server, type ServerTask, type StatusSection } from '../machine/server-task';
import { objectionTo, type RotationState, stepOf } from './rotation-state';

/** Certificates are renewed ten weeks before they expire. */
const RENEWAL_CHECK_MS = 3_600_000;
/** Components read their certificate files every minute. */
const RELOAD_MS = 65_000;
/** These carry the traffic of Services or of the bus, and follow a rotation without a restart. */
const neverRestarted: readonly ProcessName[] = ['nats', 'node-agent', 'ingress'];

/** Renews this server's certificates, and carries out its part of `nestor pki rotate-ca`. */
export const keysTask: ServerTask = { name: 'keys', start: (server) => new ServerKeys(server) };

class ServerKeys implements RunningTask {
  readonly requests = {
    rotation: () => this.read(),
    advance: (wanted: CaRotation) => this.changes.run(() => this.advance(wanted)),
  };
  private readonly changes = new Semaphore(1);
  private readonly renewing: Promise<void>;
  private renewalProblem: string | undefined;

  constructor(private readonly server: Server) {
    this.renewing = this.renewUntilStopped();
  }

  stop(): Promise<void> {
    return this.renewing;
  }

  async status(): Promise<StatusSection> {
    const { phase = 'done' } = (await this.read()) ?? {};
    return {
      lines: phase === 'done' ? [] : [`CA rotation: in the phase ${phase}; nestor pki rotate-ca completes it`],
      problems: this.renewalProblem === undefined ? [] : [`cannot renew the certificates: ${this.renewalProblem}`],
    };
  }

  private read(): Promise<RotationState | undefined> {
    return readRotation(this.server.directory.authority);
  }

  private async renewUntilStopped(): Promise<void> {
    const { signal, logger } = this.server;
    for (;;) {
      // Rejects only if the signal aborts.
      await delay(systemClock, RENEWAL_CHECK_MS, signal).catch(() => undefined);
      if (signal.aborted) return;
      try {
        const certificates = await this.server.refreshKeys();
        if (certificates.length > 0) logger.info({ certificates }, 'certificates renewed');
        this.renewalProblem = undefined;
      } catch (error) {
        logger.error({ err: error }, 'certificates not renewed, next attempt in an hour');
        this.renewalProblem = errorMessage(error);
      }
    }
  }

  /** Goes on if the caller disappears, so that no process stays down. */
  private async advance(wanted: CaRotation): Promise<void> {
    const own = await this.read();
    const objection = objectionTo(wanted, own);
    if (objection !== undefined) throw new UserError(objection);
    if (own?.isLoaded && stepOf(own) === stepOf(wanted)) return;
    const write = (state: RotationState): Promise<void> => writeRotation(this.server.directory.authority, state);
    if (wanted.phase !== 'done') {
      await write({ ...wanted, isLoaded: false });
      await this.load(wanted);
    }
    await write({ ...wanted, isLoaded: true });
  }

  private async load({ phase }: CaRotation): Promise<void> {
    const { processes, signal } = this.server;
    await this.server.refreshKeys();
    const reloadedAt = systemClock.monotonic() + RELOAD_MS;
    // Servers read the CAs of their clients only at the start.
    for (const name of processes.names()) if (!neverRestarted.includes(name)) await processes.restart(name);
    if (phase === 'reissue' && processes.names().includes('ingress'))
      await delay(systemClock, Math.max(0, reloadedAt - systemClock.monotonic()), signal);
  }
}
