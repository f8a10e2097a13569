import { type UnclaimedData } from '#servers-api';
import { type BackupManifest } from '#snapshot';
import { NamespaceMessages } from '../../backups/namespace-messages';
import { gapsOf } from '../../backups/read-backup';
import { backupsOfNamespace, isOwnData } from './views';

const [before, after] = ['2026-01-01T00:00:00Z', '2026-03-01T00:00:00Z'];
const scope = { namespace: 'shop', since: Date.parse('2026-02-01T00:00:00Z') };

describe("a namespace's view", () => {
  it('has its own gaps in the backups since its creation, and nothing of others', () => {
    const messages = new NamespaceMessages();
    messages.add('shop', 'a hook failed');
    messages.add('shop-2', 'namespace shop: a hook failed');
    const volumes = ['shop/db', 'shop-2/db', 'shop/files'].map((claim, index) => ({
      name: `v${index}`,
      node: 'a',
      claim,
    }));
    const manifest = { servers: ['a'], volumes, unsaved: [{ name: 'v9', claim: 'shop/old' }] };
    const report = { saved: ['v2'], skipped: ['v0', 'v1'], partial: ['v2'], problems: ['disk'], notes: [] };
    const gaps = gapsOf(
      manifest as unknown as BackupManifest,
      new Map([['a', { ...report, namespaceProblems: messages.lines() }]]),
    );
    const items = [before, after].map((createdAt) => ({ ...gaps, name: 'b', createdAt, url: 's3://all', bytes: 1 }));
    expect(backupsOfNamespace({ items, warnings: ['s3://all is down'] }, scope)).toEqual({
      items: [
        {
          name: 'b',
          createdAt: after,
          missingVolumes: ['shop/db on a', 'v9, which has data of shop/old and no PersistentVolume'],
          partialVolumes: ['shop/files on a'],
          namespaceProblems: ['namespace shop: a hook failed'],
          problems: [],
        },
      ],
      warnings: ['some servers cannot list their backups'],
    });
  });

  it.each<[string, Partial<UnclaimedData>, boolean]>([
    ['its deleted claim', {}, true],
    ['its deleted local claim', { kind: 'local', usedAt: Date.parse(after) }, true],
    ['a volume that its claim has given up', { state: 'released', deletedAt: undefined, createdAt: after }, true],
    ['a claim of a namespace with a longer name', { claim: 'shop-2/db' }, false],
    ['data without a claim', { claim: undefined }, false],
    ['a replicated claim of an earlier namespace whose deletion was noted late', { createdAt: before }, false],
    ['an older volume that one of its claims has had', { createdAt: before, claimedAt: after }, true],
    ['its unfinished undelete', { state: 'adopting', kind: 'local', claimedAt: after }, true],
    ['the unfinished undelete of an earlier namespace', { state: 'adopting', claimedAt: before }, false],
    ['a claim of an earlier namespace', { deletedAt: before }, false],
    ['a local claim of an earlier namespace whose deletion was noted late', { kind: 'local' }, false],
    [
      'a retained volume of an earlier namespace that still gets snapshots',
      { state: 'released', deletedAt: undefined, createdAt: before, usedAt: Date.parse(after) },
      false,
    ],
  ])('decides about %s', (_, change, isOwn) => {
    const data = { volume: 'v', kind: 'replicated', state: 'deleted', claim: 'shop/db', nodes: ['a'] } as const;
    expect(isOwnData({ ...data, deletedAt: after, usedAt: Date.parse(before), ...change }, scope)).toBe(isOwn);
  });
});
