import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import {
  ApiError,
  type ParsedText,
  parseYaml,
  parseText,
  requestEntityTooLarge,
  Semaphore,
  YamlSyntaxError,
} from '#machinery';
import { largeBytes, nextStep } from '../pacing';
import { type YamlOutcome } from './yaml-thread';

const longestImmediate = 1024;
/** Longer texts can keep the parser busy for more than 50 ms. */
const longestInline = 16 * 1024;
const timeLimitMs = 20_000;
const memoryLimitMb = 512;
/** The thread returns its memory by ending. */
const idleMs = 2000;
const program = join(__dirname, 'yaml-thread.js');

/** Parses YAML texts in a thread, one at a time. The thread runs only while it is needed, and never keeps the process alive. */
class YamlThread {
  private readonly semaphore = new Semaphore(1);
  private worker: Worker | undefined;
  private idle: NodeJS.Timeout | undefined;

  parse(text: string): Promise<YamlOutcome> {
    return this.semaphore.run(async () => {
      clearTimeout(this.idle);
      const worker = (this.worker ??= new Worker(program, {
        resourceLimits: { maxOldGenerationSizeMb: memoryLimitMb },
      }));
      try {
        worker.postMessage(text);
        const [outcome] = (await once(worker, 'message', { signal: AbortSignal.timeout(timeLimitMs) })) as [
          YamlOutcome,
        ];
        worker.unref();
        this.idle = setTimeout(() => void this.end(), idleMs).unref();
        return outcome;
      } catch (error) {
        await this.end();
        const { code } = error as NodeJS.ErrnoException;
        if (code !== 'ABORT_ERR' && code !== 'ERR_WORKER_OUT_OF_MEMORY') throw error;
        throw requestEntityTooLarge(
          `limit is ${timeLimitMs / 1000} s and ${memoryLimitMb} MB for parsing YAML; send JSON`,
        );
      }
    });
  }

  private async end(): Promise<void> {
    const { worker } = this;
    this.worker = undefined;
    await worker?.terminate();
  }
}

const thread = new YamlThread();

/** `parseYaml` for request bodies. Other requests are served while it parses a long text. */
export async function parseYamlBody(text: string): Promise<ParsedText> {
  if (text.length <= longestImmediate) return parseYaml(text);
  // Unit tests run the TypeScript sources, which a thread cannot load.
  if (text.length <= longestInline || !existsSync(program)) return nextStep().then(() => parseYaml(text));
  const outcome = await thread.parse(text);
  if ('syntaxError' in outcome) throw new YamlSyntaxError(outcome.syntaxError);
  if ('refusal' in outcome) throw new ApiError(outcome.refusal);
  await nextStep();
  return outcome.parsed;
}

/** Parses a body as a step of its own. @returns a function for `decodeBody` that returns the result, or throws the error */
export async function parseAhead(text: string, format: 'json' | 'yaml'): Promise<() => ParsedText> {
  try {
    const parsed = format === 'yaml' ? await parseYamlBody(text) : parseText(text, format);
    if (text.length > largeBytes) await nextStep();
    return () => parsed;
  } catch (error) {
    return () => {
      throw error;
    };
  }
}
