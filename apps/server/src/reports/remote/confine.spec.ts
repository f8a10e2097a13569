import { restoredFromAnnotation } from '#teams';
import { FakeCluster, node } from '#testing';
import { localPath } from '#volumes';
import { confine } from './confine';

const claimedAt = '2026-01-02T00:00:00Z';
const undelete = { type: 'volumes/undelete', namespace: 'shop', name: 'db', options: {} } as const;

/** A node retains the data of shop/db, unless `hasData` is false. */
function confineIn(creationTimestamp: string, annotations = {}, hasData = true) {
  const record = { claim: { name: 'shop/db', uid: '1', createdAt: claimedAt }, deletedAt: '2026-01-03T00:00:00Z' };
  const metadata = { name: 'shop', uid: 'now', creationTimestamp, annotations };
  const cluster = new FakeCluster().add(
    { apiVersion: 'v1', kind: 'Namespace', metadata },
    node('a').annotations({ [localPath.records]: JSON.stringify(hasData ? { old: record } : {}) }),
  );
  return confine(cluster.client, undelete).catch((error: Error) => error.message);
}

it("limits a member's undelete to the volume of their own namespace", async () => {
  expect(await confineIn('2026-01-01T00:00:00Z')).toEqual({ volume: 'old' });
});

it('tells a member that data from before a restore is retained, and who may bring it back', async () => {
  const earlier = [{ uid: 'saved', from: 0, until: Date.parse(claimedAt) + 1 }];
  const annotations = { [restoredFromAnnotation]: JSON.stringify({ uid: 'now', earlier }) };
  expect(await confineIn('2026-01-04T00:00:00Z', annotations)).toMatch(/is retained.*administrator.*undelete shop\/db/);
});

it('neither reveals nor denies the data of an earlier namespace with the same name', async () => {
  const message = await confineIn('2026-01-04T00:00:00Z');
  expect(message).toContain('visible only to an administrator');
  expect(message).toBe(await confineIn('2026-01-04T00:00:00Z', {}, false));
});
