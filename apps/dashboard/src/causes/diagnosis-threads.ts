import { type BeforeApplicationShutdown, Injectable } from '@nestjs/common';
import { on } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { type GatherOptions } from '#diagnosis/gather';
import { ApiError, errorMessage, serviceUnavailable } from '#machinery';
import { type ReadRequest, type ReadResponse, type ThreadMessage } from './diagnosis-thread';
import { type ClusterAccess, findCauses, type FoundCauses } from './find-causes';

const MEMORY_LIMIT_MB = 1024;
/** Longer than an open page waits between its requests in a small cluster. */
const IDLE_MS = 20_000;
const program = join(__dirname, 'diagnosis-thread.js');

/**
 * Parses and diagnoses in worker threads, because in `nestor up` the API server shares this event loop. A thread starts when it is
 * needed, and ends when it is idle. The caller limits how many run at once.
 */
@Injectable()
export class DiagnosisThreads implements BeforeApplicationShutdown {
  private readonly all = new Set<Worker>();
  private readonly idle = new Map<Worker, NodeJS.Timeout>();

  async beforeApplicationShutdown(): Promise<void> {
    await Promise.all([...this.all].map((worker) => this.end(worker)));
  }

  /** @param signal stops the thread, even in the middle of a computation */
  async run(options: GatherOptions, access: ClusterAccess, signal: AbortSignal): Promise<FoundCauses> {
    // Unit tests run the TypeScript sources, which a thread cannot load.
    if (!existsSync(program)) return findCauses(options, access);
    const worker = this.take();
    try {
      const found = await serve(worker, options, access, signal);
      this.idle.set(worker, setTimeout(() => void this.end(worker), IDLE_MS).unref());
      return found;
    } catch (error) {
      await this.end(worker);
      if ((error as NodeJS.ErrnoException).code !== 'ERR_WORKER_OUT_OF_MEMORY') throw error;
      throw serviceUnavailable(`the diagnosis needs more than ${MEMORY_LIMIT_MB} MB: choose one namespace`);
    }
  }

  private take(): Worker {
    const [waiting] = this.idle.keys();
    const worker = waiting ?? new Worker(program, { resourceLimits: { maxOldGenerationSizeMb: MEMORY_LIMIT_MB } });
    this.markBusy(worker);
    this.all.add(worker);
    return worker;
  }

  private markBusy(worker: Worker): void {
    clearTimeout(this.idle.get(worker));
    this.idle.delete(worker);
  }

  private async end(worker: Worker): Promise<void> {
    this.markBusy(worker);
    this.all.delete(worker);
    // An error may still arrive from a thread that was given up. Without a listener it would end the process.
    await worker.on('error', () => undefined).terminate();
  }
}

/** Responds to the requests of a thread until it has an outcome. */
async function serve(
  worker: Worker,
  options: GatherOptions,
  access: ClusterAccess,
  signal: AbortSignal,
): Promise<FoundCauses> {
  const messages = on(worker, 'message', { signal, close: ['exit'] }) as AsyncIterable<[ThreadMessage]>;
  worker.postMessage(options);
  for await (const [message] of messages) {
    if ('found' in message) return message.found;
    if ('failure' in message) throw new ApiError(message.failure);
    void respond(message, access);
  }
  throw serviceUnavailable('the dashboard is shutting down');
}

async function respond({ target, port }: ReadRequest, access: ClusterAccess): Promise<void> {
  const reading =
    typeof target === 'string'
      ? access.read(target)
      : access.inspect(...target).then((result) => JSON.stringify(result));
  const response = await reading.then(
    (body): ReadResponse => ({ body }),
    (error: unknown): ReadResponse => ({
      failure: (error instanceof ApiError ? error : serviceUnavailable(`API server: ${errorMessage(error)}`)).status,
    }),
  );
  port.postMessage(response);
  port.close();
}
