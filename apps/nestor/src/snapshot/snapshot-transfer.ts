import { json } from 'node:stream/consumers';
import { dataDirectory } from '#cluster';
import { UserError } from '#machinery';
import { type ExportRequest } from '#snapshot';

// The hidden half of `nestor snapshot`, which `runOnClusterFiles` starts. Standard output is for data only.

const note = (message: string): void => console.error(`Note: ${message}.`);

/** Reads an `ExportRequest` from standard input, and writes the snapshot to standard output. */
export async function exportSnapshot({ dataDir }: { readonly dataDir: string }): Promise<void> {
  const { exportCluster } = await import('#snapshot');
  // Paused containers must be resumed before this process ends.
  const stopping = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
    process.on(signal, () => stopping.abort(new UserError(`saving was ended by ${signal}`)));
  const write = (chunk: Buffer): Promise<void> => {
    stopping.signal.throwIfAborted();
    return new Promise((resolve, reject) =>
      process.stdout.write(chunk, (error) => (error ? reject(error) : resolve())),
    );
  };
  await exportCluster(dataDirectory(dataDir), (await json(process.stdin)) as ExportRequest, write, note);
}

/** `stage` unpacks the snapshot on standard input, and prints the cluster's new identity. `swap` or `discard` follows. */
export async function importSnapshot({
  dataDir,
  step,
}: {
  readonly dataDir: string;
  readonly step: string;
}): Promise<void> {
  const directory = dataDirectory(dataDir);
  try {
    if (step === 'stage') {
      const { stageRestore } = await import('#snapshot');
      console.log(JSON.stringify(await stageRestore(directory, process.stdin, note)));
    } else {
      const { discardRestore, swapRestore } = await import('#snapshot');
      await (step === 'swap' ? swapRestore(directory, note) : discardRestore(directory));
    }
  } catch (error) {
    const { explainStartError } = await import('../../../local/index.js');
    throw explainStartError(error, directory);
  }
}
