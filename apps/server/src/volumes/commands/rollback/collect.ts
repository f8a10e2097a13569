import { type ObjectClient } from '#client';
import { describeRelease, releases } from '#compose/releases';
import { ignoring, type ObjectKey } from '#machinery';
import { collectGroup } from '../volume-move';
import { type RollbackFacts } from './plan';

export async function collectRollback(client: ObjectClient, key: ObjectKey): Promise<RollbackFacts> {
  const [facts, found] = await Promise.all([
    collectGroup(client, key),
    // A cluster has this resource only after its first release.
    ignoring(client.list(releases, { namespace: key.namespace }), 'NotFound'),
  ]);
  const running = found?.items.filter(({ status }) => status?.phase === 'Running') ?? [];
  return {
    ...facts,
    runningReleases: running.map((one) => `${describeRelease(one)} in the project ${one.spec.project}`),
  };
}
