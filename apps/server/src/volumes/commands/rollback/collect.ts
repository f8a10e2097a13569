import { type ObjectClient } from '#client';
import { describeRelease, releases } from '#compose/releases';
import { ignoring, type ObjectKey } from '#machinery';
import { collectGroup } from '../volume-move';
import { type RollbackFacts } from './plan';

export async function collectRollback(client: ObjectClient, key: ObjectKey): Promise<RollbackFacts> {
  const [facts, runningReleases] = await Promise.all([collectGroup(client, key), listRunningReleases(client, key)]);
  return { ...facts, runningReleases };
}

/** The Compose releases that run in the claim's namespace, as text. */
export async function listRunningReleases(client: ObjectClient, { namespace }: ObjectKey): Promise<string[]> {
  // A cluster has this resource only after its first release.
  const found = await ignoring(client.list(releases, { namespace }), 'NotFound');
  const running = found?.items.filter(({ status }) => status?.phase === 'Running') ?? [];
  return running.map((one) => `${describeRelease(one)} in the project ${one.spec.project}`);
}
