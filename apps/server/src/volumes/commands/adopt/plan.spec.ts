import { type LocalRecord } from '#volumes';
import { newPersistentVolume, newReplicatedVolume, type ReplicatedVolume, snapshotName } from '#volumes/replicated';
import { findClaimProblems } from '../../../reports/health/claim-problems';
import { planDiscard } from '../discard/plan';
import { type AdoptionFacts, type AdoptionRequest, planAdoption } from './plan';

const db = 'shop/db';
const day = (n: number): string => `2030-01-0${n}T00:00:00Z`;
const identity = (n: number) => ({ name: db, uid: `u${n}`, createdAt: day(n) });
const used = (n: number, more?: LocalRecord): LocalRecord => ({ claim: identity(n), size: '1Gi', ...more });
const deleted = (n: number): LocalRecord => used(n, { formerClaims: [`u${n}`], deletedAt: day(n + 1) });
const snapshot = (n: number): string => snapshotName(1, Date.parse(day(n)));
const copy = (volume: string, n: number) => ({
  volume,
  generation: 1,
  primary: 'a',
  claim: db,
  bytes: 2 ** 30,
  snapshot: snapshot(n),
});
/** The store has the claim of day `n`. */
const bound = (n: number, volume = `pvc-u${n}`) => ({
  claims: [{ ...identity(n), volume, size: '1Gi' }],
  persistentVolumes: [{ name: volume, claim: db, isBound: true }],
});

function object(name: string, writtenOn: number, deletedAt?: string, named?: Record<string, string>): ReplicatedVolume {
  const volume = newReplicatedVolume(newPersistentVolume(name, {}, {}), { claim: db, primary: 'a' });
  const copies = { b: { generation: 1, primary: 'a', snapshot: snapshot(writtenOn), named } };
  return { ...volume, spec: { ...volume.spec, deletedAt }, status: { copies } };
}

function facts(change: Partial<AdoptionFacts>, request: AdoptionRequest = {}): AdoptionFacts {
  const empty = {
    claims: [],
    persistentVolumes: [],
    replicatedVolumes: [],
    localRecords: {},
    unknownCopies: {},
    pods: [],
  };
  return { ...empty, readyNodes: ['a', 'b'], namespaces: { shop: 'Active' }, request, ...change };
}

const migrated = { ...bound(1), localRecords: { a: { 'pvc-u1': used(1, { formerClaims: ['u1'] }) } } };
const beforeMigration = { ...migrated, unknownCopies: { a: [copy('replicated-u1', 2)] } };
const oneDeleted = { localRecords: { a: { 'pvc-u1': deleted(1) } } };
const twoDeleted = { localRecords: { a: { 'pvc-u1': deleted(1), 'pvc-u2': deleted(2) } } };
const forgotten = { localRecords: { a: { 'pvc-u2': used(2) } } };
const halfDone = (isBound: boolean) => ({
  ...forgotten,
  claims: bound(1).claims,
  persistentVolumes: [{ name: 'pvc-u2', isBound, adoptedAs: db }],
});

describe('the advice of status', () => {
  it.each<[string, Partial<AdoptionFacts>, string[]]>([
    ['a claim with its volume', { ...bound(1), localRecords: { a: { 'pvc-u1': used(1) } } }, []],
    [
      'a deleted claim beside a new one',
      { ...bound(2), localRecords: { a: { 'pvc-u1': deleted(1), 'pvc-u2': used(2) } } },
      [],
    ],
    ['a store from before a migration', beforeMigration, ['replicated-u1']],
    [
      'a store from before a migration by version 0.2.0',
      {
        ...bound(1),
        localRecords: { a: { 'pvc-u1': { formerClaims: ['u1'] } } },
        unknownCopies: { a: [{ ...copy('replicated-u1', 2), claim: undefined, bytes: undefined }] },
      },
      ['replicated-u1'],
    ],
    ['a migrated claim whose new data is lost', migrated, ['pvc-u1']],
    [
      'a store from before the claim was created anew',
      { ...bound(1), localRecords: { a: { 'pvc-u1': deleted(1) }, b: { 'pvc-u2': used(2) } } },
      ['pvc-u2'],
    ],
    ['a store from before the claim was deleted', { ...bound(1), ...oneDeleted }, ['pvc-u1']],
    ['a store from before the claim was created', forgotten, ['pvc-u2']],
    [
      'two forgotten histories',
      { unknownCopies: { a: [copy('pvc-u1', 1), copy('pvc-u2', 2)] } },
      ['pvc-u2', 'pvc-u1 --as shop/db-pvc-u1'],
    ],
    ['a claim with a later history of its own', { ...bound(3), ...forgotten }, ['pvc-u2 --as shop/db-pvc-u2']],
    [
      'an adopted volume beside an older history',
      { ...bound(4, 'pvc-u3'), replicatedVolumes: [object('pvc-u3', 3)], unknownCopies: { a: [copy('pvc-u2', 2)] } },
      ['pvc-u2 --as shop/db-pvc-u2'],
    ],
    ['a retention that a recovery has ended', { replicatedVolumes: [object('pvc-u1', 3)] }, ['pvc-u1']],
    [
      'a directory of version 0.2.0',
      { localRecords: { a: { 'pvc-u1': {} } } },
      ['pvc-u1 --as default/recovered-pvc-u1'],
    ],
    [
      'a claim with a later one on its node, of which only the disk knows',
      { ...bound(1), localRecords: { a: { 'pvc-u1': used(1), 'pvc-u2': used(2) } } },
      ['pvc-u2'],
    ],
    ['a killed command', halfDone(false), ['pvc-u2']],
  ])('for %s is a command that is accepted', (_, change, expected) => {
    const commands = findClaimProblems(facts(change)).map(({ problem }) =>
      problem.steps[0]?.command.slice(3).join(' '),
    );
    expect(commands).toEqual(expected);
    for (const [volume, as] of expected.map((command) => command.split(' --as ')))
      expect(planAdoption(facts(change, { volume, as }))).toHaveProperty('steps');
  });

  it('names the machines that may have later data', () => {
    const [found] = findClaimProblems(facts({ ...migrated, localRecords: { ...migrated.localRecords, c: {} } }));
    expect(found?.problem.evidence.at(-1)?.text).toBe('not ready, and may have later data: c');
  });
});

describe('planAdoption', () => {
  const undelete = { deletedClaim: db };

  it.each<[string, Partial<AdoptionFacts>, AdoptionRequest, string]>([
    [
      'replaces a claim from before its migration',
      beforeMigration,
      { volume: 'replicated-u1' },
      'record revive release bind finish',
    ],
    [
      'leaves that claim alone with --as',
      beforeMigration,
      { volume: 'replicated-u1', as: 'shop/other' },
      'record revive bind finish',
    ],
    ['restores a deleted local volume', oneDeleted, undelete, 'restore record secure bind finish'],
    [
      'creates a deleted namespace',
      { ...oneDeleted, namespaces: {} },
      undelete,
      'namespace restore record secure bind finish',
    ],
    [
      'replaces a new claim of that name',
      { ...oneDeleted, ...bound(3) },
      undelete,
      'restore record secure release bind finish',
    ],
    [
      'takes the named one of several',
      twoDeleted,
      { ...undelete, volume: 'pvc-u1' },
      'restore record secure bind finish',
    ],
    [
      'revives a deleted replicated volume',
      { replicatedVolumes: [object('pvc-u1', 1, day(2))] },
      undelete,
      'record revive bind finish',
    ],
    ['continues before the claim is replaced', halfDone(false), undelete, 'release bind finish'],
    ['continues after the claim is replaced', halfDone(true), { volume: 'pvc-u2' }, 'bind finish'],
  ])('%s', (_, change, request, steps) => {
    expect(planAdoption(facts(change, request))).toMatchObject({ steps: steps.split(' ') });
  });

  it.each([
    ['the namespace of the deleted claim', 1, undelete, undefined],
    ['a later namespace of that name', 3, undelete, 'blog'],
    ['a later namespace of that name, under another name', 3, { ...undelete, as: 'shop/old' }, 'blog'],
  ])('decides whether a person must confirm that data goes to a team in %s', (_, createdOn, request, heir) => {
    const teamNamespaces = [{ name: 'shop', team: 'blog', createdAt: day(createdOn) }];
    const risks = heir === undefined ? [] : [{ name: `give-to-team:${heir}` }];
    expect(planAdoption(facts({ ...oneDeleted, teamNamespaces }, request))).toMatchObject({ heir, risks });
  });

  it('says what it keeps, and which pods it deletes', () => {
    const pods = [{ name: 'db-0', claim: db, isControlled: true }];
    expect(planAdoption(facts({ ...beforeMigration, pods }, { volume: 'replicated-u1' }))).toMatchObject({
      replicatedVolume: { spec: { claim: db, primary: 'a', bytes: 2 ** 30 } },
      lines: expect.arrayContaining([expect.stringMatching(/^Keeps .* pvc-u1/), expect.stringMatching(/pods db-0/)]),
    });
  });

  it.each<[string, Partial<AdoptionFacts>, AdoptionRequest, string]>([
    ['a volume in use', bound(1), { volume: 'pvc-u1' }, 'the claim shop/db has the volume'],
    ['a claim without retained data', {}, undelete, 'no data of a deleted claim shop/db'],
    ['to guess among several deleted claims', twoDeleted, undelete, 'undelete shop/db --volume pvc-u1'],
    ['data on a machine that is down', { ...oneDeleted, readyNodes: [] }, undelete, 'bring a back'],
    [
      'a namespace that is being deleted',
      { ...oneDeleted, namespaces: { shop: 'Terminating' } },
      undelete,
      'being deleted',
    ],
    ['data without a recorded claim', { localRecords: { a: { v: {} } } }, { volume: 'v' }, 'name one with --as'],
    ['a smaller size', forgotten, { volume: 'pvc-u2', size: '20Mi' }, 'needs --size 1Gi'],
    ['a size that is no quantity', forgotten, { volume: 'pvc-u2', size: 'big' }, 'cannot create a volume of big'],
  ])('refuses %s', (_, change, request, text) => {
    expect(planAdoption(facts(change, request))).toMatchObject({
      kind: 'refusal',
      message: expect.stringContaining(text),
    });
  });
});

describe('planDiscard', () => {
  it('gives unknown copies an object that stays until their nodes have deleted them', () => {
    expect(planDiscard(facts(beforeMigration), 'replicated-u1')).toMatchObject({
      tombstone: { spec: { isDeleted: true }, status: { copies: { a: {} } } },
    });
  });

  it.each<[string, Partial<AdoptionFacts>, string, string]>([
    ['the volume of a claim', migrated, 'pvc-u1', 'delete the claim first'],
    ['a volume that is being adopted', halfDone(false), 'pvc-u2', 'to finish that'],
    ['data on a machine that is down', { ...oneDeleted, readyNodes: [] }, 'pvc-u1', 'a, which is not ready'],
    [
      'the data of a VolumeSnapshot',
      { replicatedVolumes: [object('v', 1, day(2), { 'snapshot-7': 's' })] },
      'v',
      'VolumeSnapshot',
    ],
  ])('refuses %s', (_, change, volume, text) => {
    expect(planDiscard(facts(change), volume)).toMatchObject({
      kind: 'refusal',
      message: expect.stringContaining(text),
    });
  });
});

it('does not undelete earlier data while the deletion of the claim is unfinished', () => {
  const { claims, persistentVolumes } = bound(3);
  const terminating = {
    claims: claims.map((claim) => ({ ...claim, isTerminating: true })),
    persistentVolumes,
    localRecords: { a: { 'pvc-u1': deleted(1), 'pvc-u3': used(3) } },
  };
  expect(planAdoption(facts(terminating, { deletedClaim: db }))).toMatchObject({ reason: 'claim-terminating' });
  expect(planAdoption(facts(terminating, { deletedClaim: db, volume: 'pvc-u1' }))).toMatchObject({ kind: 'adopt' });
});
