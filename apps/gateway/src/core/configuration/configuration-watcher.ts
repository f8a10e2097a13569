import { hash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { type Clock, PeriodicTask } from '#machinery';
import { type Logger } from '#telemetry';

/** Upstream's interval. */
const POLL_MS = 60_000;

export interface WatchedFile<T> {
  /** For the log: `the encryption configuration`. */
  readonly title: string;
  readonly path: string;
  /** @throws Error if the content is invalid */
  readonly parse: (text: string) => T;
}

/** Loads a configuration file, and loads it again when it changes. */
export class ConfigurationWatcher<T> {
  private task: PeriodicTask | undefined;
  /** Of the content that was loaded last, valid or not. The content itself may have keys. */
  private hash = '';

  constructor(
    private readonly file: WatchedFile<T>,
    private readonly clock: Clock,
    private readonly logger: Logger,
  ) {}

  /** Rejects if the file cannot be read or is invalid. */
  async load(): Promise<T> {
    const text = await readFile(this.file.path, 'utf8');
    this.hash = hash('sha256', text);
    return this.file.parse(text);
  }

  /** An invalid file changes nothing. */
  start(onChange: (content: T) => void): void {
    const report = (error: unknown): void => this.logger.error({ err: error }, `cannot load ${this.file.title} again`);
    this.task = new PeriodicTask(this.clock, POLL_MS, () => this.poll(onChange).catch(report));
    this.task.start();
  }

  stop(): void {
    void this.task?.stop();
  }

  private async poll(onChange: (content: T) => void): Promise<void> {
    const { path, title } = this.file;
    if (hash('sha256', await readFile(path, 'utf8')) === this.hash) return;
    onChange(await this.load());
    this.logger.info({ path }, `${title} is loaded again`);
  }
}
