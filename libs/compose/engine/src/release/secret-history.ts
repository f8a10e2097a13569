// A clone with an outdated `.env` must not bring back a password that was replaced, also long after its release has been pruned.
import { type Manifest } from '#compose';
import { UserError } from '#machinery';
import { type ProjectObjects } from '../state/project-objects';
import { readRecord, type ReleaseRecord } from '../state/records';
import { listSecretValues } from '../state/variables';

const MAX_DIGESTS = 2000;

/** The digests of the passwords and keys that the project has had in successful releases, newest first. */
export async function readSecretHistory(objects: ProjectObjects, records: readonly ReleaseRecord[]): Promise<string[]> {
  const digests: string[] = [];
  for (const record of records.filter(({ status }) => status === 'deployed').toReversed()) {
    const content = await readRecord(objects, record).catch((error: unknown) => {
      // A damaged record must not keep the project from being deployed. The earlier records still tell most.
      if (!(error instanceof UserError)) throw error;
    });
    digests.push(...digestSecrets(content?.manifests ?? []), ...(content?.earlierSecrets ?? []));
    if (content?.earlierSecrets !== undefined) break;
  }
  return [...new Set(digests)].slice(0, MAX_DIGESTS);
}

function digestSecrets(manifests: readonly Manifest[]): string[] {
  return listSecretValues(manifests).map(({ digest }) => digest);
}
