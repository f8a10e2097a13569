import { describeClaimDeletions } from './retained-data';
import { type Session } from './session';

async function describeWayBack(retentionMs: number | undefined): Promise<string | undefined> {
  const client = { raw: async () => ({ items: [], unclaimed: [], retentionMs }) };
  const session = { cluster: { client }, objects: { client, namespace: 'shop' } } as unknown as Session;
  const [deletion] = await describeClaimDeletions(session, [
    { kind: 'PersistentVolumeClaim', metadata: { name: 'data' } },
  ]);
  return deletion?.wayBack;
}

it("names the cluster's own retention, and the command that brings a volume back", async () => {
  expect(await describeWayBack(72 * 3_600_000)).toMatch(/\(for 72h, .*nestor volume undelete shop\/data$/);
});

it('promises no way back on a cluster that retains nothing', async () => {
  expect(await describeWayBack(0)).toBeUndefined();
});

it('names the default if the server is too old to report its retention', async () => {
  expect(await describeWayBack(undefined)).toContain('by default for a day');
});
