import { json } from 'node:stream/consumers';
import { dataDirectory } from '#cluster';
import { type CopyRequest } from '#servers-api/operations';
import { type Dialog, withInterruption } from '#terminal';
import { writeToParent } from '../../backups/volume-command';
import { type LocalNode, LocalVolumes } from '../../backups/local-volumes';
import { type CopyReport, localSource, writeAll } from '../../backups/volume-source';
import { packFlaws } from '../../backups/worker-source';

/** Started by `nestor node join --backups`. Reads a request from standard input, and writes tar entries to standard output. */
export async function sendWorkerVolumes(dialog: Dialog, { dataDir }: { readonly dataDir: string }): Promise<void> {
  const { node, request } = (await json(process.stdin)) as { node: LocalNode; request: CopyRequest };
  const report: CopyReport = { flaws: new Map(), notes: [] };
  await withInterruption(async (signal) => {
    const directory = dataDirectory(dataDir);
    const source = localSource(directory, await LocalVolumes.find(directory, node), signal);
    await source.copy(request, writeToParent, report, (copy) => copy());
    await writeAll(writeToParent, packFlaws(node.name, report.flaws));
  });
  for (const note of report.notes) dialog.note(`Note: ${note}.`);
}
