import { PassThrough, Readable } from 'node:stream';
import { type DataDirectory, runSubcommand } from '#cluster';
import { errorMessage, UserError } from '#machinery';
import { type Logger } from '#telemetry';
import { type WriteChunk } from './location';

// Volumes are copied by a child process, so that its memory is returned, and paused containers are resumed if the parent is killed.

/** Containers may be paused while the reader takes nothing. */
const STALL_MS = 300_000;

/**
 * Runs a subcommand that reads `input` as JSON and writes tar entries. Resolves with the first bytes, so that the caller gets the message
 * of an early failure. The stream ends only if the command has succeeded.
 */
export async function streamFromCommand(
  directory: DataDirectory,
  argv: readonly string[],
  input: unknown,
  logger: Logger,
  signal: AbortSignal,
): Promise<Readable> {
  const [stdin, stdout, entries] = [Readable.from([JSON.stringify(input)]), new PassThrough(), new PassThrough()];
  const hasBegun = new Promise((resolve) => stdout.once('data', resolve));
  stdout.pipe(entries, { end: false });
  const drained = new Promise((resolve) => stdout.once('close', resolve));
  const ended = runSubcommand(directory, argv, { stdin, stdout, signal });
  ended
    .then(() => drained)
    .then(
      () => entries.end(),
      (error: unknown) => {
        logger.error(`cannot send the volumes for a backup: ${errorMessage(error)}`);
        entries.destroy();
      },
    );
  await Promise.race([hasBegun, ended]);
  return entries;
}

/** How such a command writes. */
export const writeToParent: WriteChunk = (chunk) =>
  new Promise((done, fail) => {
    const stalled = setTimeout(() => fail(new UserError(`the backup took no data for ${STALL_MS / 1000} s`)), STALL_MS);
    process.stdout.write(chunk, (error) => {
      clearTimeout(stalled);
      if (error) fail(error);
      else done();
    });
  });
