import { type LocalSource, type MigrationFacts, type MigrationPlan, planMigration } from './plan';

const MiB = 2 ** 20;
const local = { name: 'pvc-1', node: 'a', isReady: true, freeBytes: 200 * MiB };
const user = { name: 'db-0', stopCommand: 'kubectl -n default delete pod db-0' };
const current = { uid: '1', size: '100Mi', local };
const base: MigrationFacts = { claim: 'default/db', className: 'replicated', classParameters: {}, current };
const withSource = (change: Partial<LocalSource>) => ({ current: { ...current, local: { ...local, ...change } } });
const begun = planMigration(base) as MigrationPlan;

describe('planMigration', () => {
  it('starts the volume on the node of the files, as their copy', () => {
    expect(begun.volume).toMatchObject({
      metadata: { name: 'replicated-1' },
      spec: { claim: 'default/db', primary: 'a', bytes: 100 * MiB, source: { localVolume: 'pvc-1' } },
    });
  });

  it('names the ended pods that it deletes with the claim', () => {
    const plan = planMigration({ ...base, current: { ...current, endedPods: ['db-0'] } });
    expect(plan).toMatchObject({ deletes: [{ what: 'the ended pod db-0, with its log' }] });
  });

  it.each<[string, Partial<MigrationFacts>, string]>([
    ['copies only after the old claim is gone', {}, 'record release create bind finish'],
    ['continues while the old claim exists', { begun }, 'release create bind finish'],
    ['continues without any claim', { begun, current: undefined }, 'create bind finish'],
    ['keeps the new claim', { begun, current: { uid: '2', size: '1Gi', user } }, 'create bind finish'],
    ['expands a claim that was too small', { begun, current: undefined, size: '1Gi' }, 'create bind expand finish'],
  ])('%s', (_, change, steps) => {
    expect(planMigration({ ...base, ...change })).toMatchObject({ steps: steps.split(' ') });
  });

  it.each<[string, Partial<MigrationFacts>, string]>([
    ['a missing claim', { current: undefined }, 'there is no claim default/db'],
    ['a replicated claim', { current: { ...current, isReplicated: true } }, 'replicated already'],
    ['an unbound claim', { current: { uid: '1', size: '1Gi' } }, 'not bound to a volume of local-path'],
    ['a missing class', { classParameters: undefined }, 'there is no StorageClass replicated'],
    ['a class with a wrong parameter', { classParameters: { standbys: '9' } }, 'standbys must be a number'],
    [
      'a claim in use',
      { current: { ...current, user } },
      'db-0 uses the claim; first run: kubectl -n default delete pod db-0',
    ],
    ['an old claim that is in use again', { begun, current: { ...current, user } }, 'the pod db-0'],
    ['a node that is not ready', withSource({ isReady: false }), 'a, which is not ready'],
    ['files that are superseded', withSource({ superseded: 'it was migrated' }), 'outdated: it was migrated'],
    ['a node without a pool', withSource({ freeBytes: undefined }), 'a has no working pool'],
    ['a full pool', withSource({ freeBytes: 199 * MiB }), 'the pool on a has'],
    ['files that do not fit', withSource({ neededBytes: 101 * MiB }), '--size 101Mi or more'],
  ])('refuses %s', (_, change, text) => {
    expect(planMigration({ ...base, ...change })).toMatchObject({
      kind: 'refusal',
      message: expect.stringContaining(text),
    });
  });
});
