import { readFileSync } from 'node:fs';
import { type Clock, errorMessage, getOrCreate, type Timer } from '#machinery';
import { type RenewedKeyPair } from '#pki';
import {
  addHandleGauges,
  type HealthCheck,
  type Logger,
  Registry,
  renderMetrics,
  type RunningComponent,
} from '#telemetry';
import { processSettings } from './common-settings';
import { type AnyComponent, readerOf } from './component';
import { type DebugPage, startHealthServer } from './health-server';
import { KeyPairFiles } from './key-pair-files';
import { type ProcessContext } from './process-context';
import {
  describeSettings,
  ineffectiveSettings,
  readSettings,
  type Settings,
  SettingsError,
  type SettingsTable,
} from './settings';
import { REPEATED_SIGNAL_MS } from './stop-signals';
import { noSuccession, type Succession } from './succession';

/** The operations of the operating system process that `runApp` uses. Injected, so that tests need no separate process. */
export interface Host {
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly clock: Clock;
  readonly random: () => number;
  readonly succession?: Succession;
  /** Called when all components have started, before the process reports that it is ready. */
  onStarted?(): Promise<void>;
  /** To standard output or standard error. */
  print(to: 'out' | 'err', text: string): void;
  createLogger(name: string, level: string): Logger;
  on(event: 'SIGTERM' | 'SIGINT' | 'uncaughtException' | 'unhandledRejection', listener: (what: unknown) => void): void;
  exit(code: number): void;
}

/** Exit code for invalid settings or arguments, as in shells. */
const USAGE = 2;

/** A component that a process runs, with its environment variables. */
export interface App {
  readonly component: Omit<AnyComponent, 'create'>;
  readonly env: NodeJS.ProcessEnv;
}

interface ConfiguredApp extends App {
  readonly settings: Settings<SettingsTable & typeof processSettings>;
}

/**
 * Runs components until the process ends: reads their settings, serves health checks, starts them in order, and on SIGTERM or SIGINT stops them
 * in reverse order. Each has its own identity and connections. Exit codes: 0 for a clean stop; 1 for a failed start, an unhandled error, an
 * exceeded stop timeout or a second signal; 2 for invalid settings.
 */
export async function runApps(apps: readonly App[], host: Host): Promise<void> {
  const names = apps.map(({ component }) => component.name);
  // A long list would push the cause out of a shortened message.
  const name = names.length > 3 ? `${names[0]} and ${names.length - 1} more` : names.join();
  if (host.args.some((argument) => argument === '--help' || argument === '-h')) {
    for (const { component } of apps) {
      const variables = describeSettings({ ...component.settings, ...processSettings });
      host.print(
        'out',
        `${component.name}: ${component.description}\n\nIt is configured by its environment:\n${variables}`,
      );
    }
    return host.exit(0);
  }
  let current = name;
  try {
    if (host.args.length > 0) throw new SettingsError([`${host.args[0]} is no argument of ${name}: try --help.`]);
    const configured = apps.map((app) => {
      current = app.component.name;
      return { ...app, settings: readSettings({ ...app.component.settings, ...processSettings }, app.env) };
    });
    current = name;
    await new Life(name, configured, host).run();
  } catch (error) {
    if (!(error instanceof SettingsError)) throw error;
    host.print('err', error.problems.map((problem) => `${current}: ${problem}\n`).join(''));
    host.exit(USAGE);
  }
}

class Life {
  private readonly logger: Logger;
  private readonly metrics = new Registry();
  private readonly checks: HealthCheck[];
  private readonly pages = new Map<string, DebugPage>();
  private readonly components: RunningComponent[] = [];
  private readonly keyPairs = new Map<string, RenewedKeyPair>();
  private readonly stopping = new AbortController();
  private readonly settings: Settings<typeof processSettings>;
  private hasStarted = false;
  private hasEnded = false;
  private interruptedAt = -Infinity;
  private starting: Promise<void> = Promise.resolve();

  constructor(
    private readonly name: string,
    private readonly apps: readonly ConfiguredApp[],
    private readonly host: Host,
  ) {
    this.settings = readSettings(processSettings, host.env);
    this.logger = host.createLogger(name, this.settings.LOG_LEVEL);
    this.checks = [
      { name: 'ping', on: ['healthz', 'livez', 'readyz'], check: () => undefined },
      { name: 'started', on: ['readyz'], check: () => this.mustHaveStarted() },
      { name: 'components', on: ['readyz'], check: () => this.mustHaveNoProblems() },
      { name: 'shutdown', on: ['readyz'], check: () => this.stopping.signal.throwIfAborted() },
    ];
  }

  async run(): Promise<void> {
    const { host } = this;
    for (const signal of ['SIGTERM', 'SIGINT'] as const) host.on(signal, () => this.signalled(signal));
    for (const event of ['uncaughtException', 'unhandledRejection'] as const) {
      host.on(event, (error) => this.fatal(error, `${event}: this is a defect`));
    }
    for (const { component, env } of this.apps) {
      for (const warning of ineffectiveSettings(component.settings, env)) this.logger.warn(warning);
    }
    // CPU time counts from here.
    addHandleGauges(this.metrics);
    this.starting = this.start();
    await this.starting;
  }

  private async start(): Promise<void> {
    const { checks, metrics, pages, logger } = this;
    const serveHealth = async (): Promise<void> => {
      const server = await startHealthServer({ address: this.settings.HEALTH_ADDRESS, checks, metrics, pages, logger });
      this.components.unshift(server);
    };
    const { hasPredecessor, takePort } = this.host.succession ?? noSuccession;
    try {
      // Taking the health port stops the predecessor, which must serve until the components have started.
      const isSuccessor = hasPredecessor();
      if (!isSuccessor) await serveHealth();
      for (const app of this.apps) await app.component.start(this.context(app));
      if (isSuccessor) await takePort(serveHealth);
      await this.host.onStarted?.();
      this.hasStarted = true;
      this.logger.info('started');
    } catch (error) {
      // The process is being stopped, and `stop` ends it.
      if (this.stopping.signal.aborted) return;
      // The app has found invalid settings that `readSettings` does not recognise.
      if (error instanceof SettingsError) throw error;
      this.host.print('err', `${this.name} does not start: ${errorMessage(error)}\n`);
      this.fatal(error, 'start failed');
    }
  }

  private context(app: ConfiguredApp): ProcessContext<SettingsTable> {
    const { component, settings } = app;
    const { name } = component;
    const { host } = this;
    const { signal } = this.stopping;
    // Components of one process have metrics, checks and pages of the same names.
    const isAlone = this.apps.length === 1;
    const metrics = isAlone ? this.metrics : new Registry();
    if (!isAlone) this.pages.set(`/metrics/${name}`, () => renderMetrics(metrics));
    const added: RunningComponent[] = [];
    return {
      name,
      readsAs: readerOf(component),
      settings,
      logger: isAlone ? this.logger : host.createLogger(name, settings.LOG_LEVEL),
      clock: host.clock,
      random: host.random,
      metrics,
      signal,
      succession: host.succession,
      add: (running) => {
        this.components.push(running);
        added.push(running);
        signal.throwIfAborted();
        return running;
      },
      listAdded: () => added,
      fail: (error, message) => this.fatal(error, message),
      ready: (check, run) =>
        this.checks.push({ name: isAlone ? check : `${name}-${check}`, check: run, on: ['readyz', 'healthz'] }),
      keyPair: (certificate, key) => this.keyPair(app, certificate, key),
      currentFile: (setting) => this.currentFile(app, setting),
      page: (path, page) => this.pages.set(isAlone ? path : `${path}/${name}`, page),
    };
  }

  private currentFile({ env }: ConfiguredApp, setting: string): string | undefined {
    const file = env[setting];
    try {
      return file ? readFileSync(file, 'utf8') : undefined;
    } catch (error) {
      this.logger.warn({ err: error, file }, 'cannot read the file again');
      return undefined;
    }
  }

  /** Reads the files again every minute. */
  private keyPair({ env, settings }: ConfiguredApp, certificate: string, key: string): RenewedKeyPair | undefined {
    const { clock } = this.host;
    const [certificateFile, keyFile] = [env[certificate], env[key]];
    const [certificatePem, keyPem] = [settings[certificate], settings[key]];
    if (!certificateFile || !keyFile || typeof certificatePem !== 'string' || typeof keyPem !== 'string')
      return undefined;
    return getOrCreate(this.keyPairs, `${certificateFile} ${keyFile}`, () => {
      const initial = { certificatePem, keyPem };
      const files = new KeyPairFiles({ certificateFile, keyFile, initial, clock, logger: this.logger });
      this.components.push(files);
      return files.pair;
    });
  }

  private signalled(signal: string): void {
    if (signal === 'SIGINT') {
      const now = this.host.clock.monotonic();
      if (now - this.interruptedAt < REPEATED_SIGNAL_MS) return;
      this.interruptedAt = now;
    }
    if (this.stopping.signal.aborted) return this.end(1, `${signal} again: ending at once`);
    this.logger.info({ signal }, 'stopping');
    this.stopping.abort(new Error('process is shutting down'));
    const { SHUTDOWN_TIMEOUT: timeout } = this.settings;
    const deadline = this.host.clock.setTimer(timeout, () => this.end(1, 'not stopped in time'));
    void this.stop(deadline);
  }

  private async stop(deadline: Timer): Promise<void> {
    await this.starting;
    let code = 0;
    for (const component of this.components.splice(0).reverse()) {
      try {
        await component.stop();
      } catch (error) {
        code = 1;
        this.logger.error({ err: error, component: component.name }, 'a component did not stop cleanly');
      }
    }
    deadline.cancel();
    this.end(code, 'stopped');
  }

  private fatal(error: unknown, message: string): void {
    this.logger.fatal({ err: error }, message);
    this.end(1, message);
  }

  private end(code: number, message: string): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    this.logger[code === 0 ? 'info' : 'error']({ code }, message);
    this.host.exit(code);
  }

  private mustHaveNoProblems(): void {
    const problems = this.components.flatMap((component) => component.problems?.() ?? []);
    if (problems.length > 0) throw new Error(problems.join('; '));
  }

  private mustHaveStarted(): void {
    if (!this.hasStarted) throw new Error('not started yet');
  }
}
