import { json } from 'node:stream/consumers';
import { dataDirectory } from '#cluster';
import { withInterruption } from '#terminal';
import {
  type CopyReport,
  type CopyRequest,
  type LocalNode,
  localSource,
  packFlaws,
  writeAll,
  writeToParent,
} from '../../../server';

/** Started by `nestor node join --backups`. Reads a request from standard input, and writes tar entries to standard output. */
export async function copyVolumes({ dataDir }: { readonly dataDir: string }): Promise<void> {
  const { node, request } = (await json(process.stdin)) as { node: LocalNode; request: CopyRequest };
  const report: CopyReport = { flaws: new Map(), notes: [] };
  await withInterruption(async (signal) => {
    const source = await localSource(dataDirectory(dataDir), node, signal);
    await source.copy(request, writeToParent, report, (copy) => copy());
    await writeAll(writeToParent, packFlaws(node.name, report.flaws));
  });
  for (const note of report.notes) console.error(`Note: ${note}.`);
}
