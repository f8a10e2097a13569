import { version } from '#cluster';
import { readLocalServer } from '../../../server';

/** `nestor server installed`, which the supervisor of the old version runs. Fails if this version rejects the server's files. */
export async function printInstalledVersion({ dataDir }: { readonly dataDir: string }): Promise<void> {
  await readLocalServer(dataDir);
  console.log(version);
}
