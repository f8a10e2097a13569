import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { chown, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { sendRequest } from '#http';
import { type Clock, pollUntil } from '#machinery';
import { type ConfigurationOptions, configurationFor, files } from './configuration';
import { type Plan } from './plan';

const startPolling = { timeoutMs: 30_000, intervalMs: 5 };
const responseMs = 5_000;

export interface GenerationOptions {
  readonly directory: string;
  readonly user: { readonly uid: number; readonly gid: number } | undefined;
  readonly configuration: ConfigurationOptions;
  readonly clock: Clock;
}

/**
 * An nginx with a configuration that never changes. Files say which of its routes still apply; nginx looks at them for each request, and hands all
 * other requests over to the built-in proxy.
 */
export class Generation {
  readonly ended: Promise<void>;
  hasEnded = false;
  /** Whether all of its routes apply. */
  isCurrent = true;
  private isRevoked = false;
  private readonly folder: string;
  private resolveEnded!: () => void;

  constructor(
    readonly plan: Plan,
    private readonly options: GenerationOptions,
  ) {
    this.folder = join(options.directory, String(this.number));
    this.ended = new Promise((resolve) => (this.resolveEnded = resolve));
  }

  get number(): number {
    return this.options.configuration.generation;
  }

  /** Writes the files that nginx needs. */
  async write(): Promise<void> {
    const { plan } = this;
    await mkdir(join(this.folder, files.live), { recursive: true, mode: 0o700 });
    await this.writePrivate(files.configuration, configurationFor(plan, this.options.configuration));
    for (const [index, pem] of plan.certificates.entries()) await this.writePrivate(files.certificate(index), pem);
    for (const [index, servers] of plan.upstreams.entries()) {
      if (servers !== undefined) await writeFile(this.liveFile(index), '');
    }
    await this.give(join(this.folder, files.live));
    await this.give(this.folder);
  }

  /** Resolves when it accepts connections. Rejects if it does not start. */
  async ready(): Promise<void> {
    const isReady = await pollUntil(this.options.clock, startPolling, async () => {
      if (await this.responds()) return true;
      if (this.hasEnded) throw new Error('nginx has ended while it was starting');
      return false;
    });
    if (!isReady) throw new Error('nginx does not respond');
  }

  /** Hands over requests for which the new plan has other rules. Has effect before it returns. */
  follow(plan: Plan): void {
    if (this.hasEnded) return;
    if (plan.structure !== this.plan.structure) return this.revoke();
    for (const [index, servers] of plan.upstreams.entries()) {
      if (String(servers) === String(this.plan.upstreams[index])) continue;
      this.isCurrent = false;
      if (!this.isRevoked) rmSync(this.liveFile(index), { force: true });
    }
  }

  /** Asks clients to open new connections, which another generation may accept. */
  leave(): void {
    if (this.hasEnded) return;
    this.revoke();
    writeFileSync(join(this.folder, files.leaving), '');
  }

  /** Accepts no new connections, and ends after the last request. @returns false if it does not run */
  async quit(): Promise<boolean> {
    const pid = Number(await readFile(join(this.folder, files.pid), 'utf8').catch(() => ''));
    if (this.hasEnded || !(pid > 1)) return false;
    try {
      return process.kill(pid, 'SIGQUIT');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ESRCH') return false;
      throw error;
    }
  }

  async end(): Promise<void> {
    this.hasEnded = true;
    this.resolveEnded();
    await rm(this.folder, { recursive: true, force: true });
  }

  private revoke(): void {
    this.isCurrent = false;
    if (this.isRevoked) return;
    this.isRevoked = true;
    renameSync(join(this.folder, files.live), join(this.folder, 'revoked'));
  }

  private liveFile(index: number): string {
    return join(this.folder, files.live, String(index));
  }

  private async writePrivate(name: string, text: string): Promise<void> {
    const path = join(this.folder, name);
    await writeFile(path, text, { mode: 0o600 });
    await this.give(path);
  }

  /** Lets nginx use a file or directory, and its shell remove it. */
  private async give(path: string): Promise<void> {
    const { user } = this.options;
    if (user !== undefined) await chown(path, user.uid, user.gid);
  }

  private responds(): Promise<boolean> {
    const options = { socketPath: join(this.folder, files.status), timeoutMs: responseMs };
    return sendRequest('http://localhost/', options).then(
      ({ status }) => status === 200,
      () => false,
    );
  }
}
