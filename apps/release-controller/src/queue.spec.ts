import { type Release } from '#compose/releases';
import { type Stored } from '#machinery';
import { decideQueue, type QueueFacts } from './queue';

let second = 0;

/** Each is submitted a second after the one before. */
function release(name: string, phase?: string, spec = {}): Stored<Release> {
  const submittedAt = new Date(++second * 1000).toISOString();
  const author = { username: 'system:serviceaccount:nestor-users:ann', groups: [] };
  const metadata = { name, uid: name, resourceVersion: '1' };
  return {
    metadata,
    spec: { project: 'shop', command: 'up', contentDigest: '', submittedAt, author, ...spec },
    status: { phase },
  } as Stored<Release>;
}

function decide(releases: Stored<Release>[], facts: Partial<QueueFacts> = {}): string[] {
  return decideQueue({ releases: releases.toReversed(), running: new Set(), ...facts }).map((decision) =>
    [decision.action, decision.release.metadata.name, ...('phase' in decision ? [decision.phase] : [])].join(' '),
  );
}

it('runs the oldest release of each project, and tells the others for whom they wait', () => {
  const releases = [
    release('done', 'Failed'),
    release('a'),
    release('b'),
    release('c', undefined, { project: 'blog' }),
  ];
  expect(decide(releases).sort()).toEqual(['run a', 'run c', 'wait b']);
  expect(decideQueue({ releases, running: new Set() })[0]).toMatchObject({ message: 'Waiting for release a of ann' });
});

it('keeps a release running that a gateway with a slow clock has put second', () => {
  expect(decide([release('a'), release('b', 'Running')])).toEqual(['wait a', 'run b']);
  expect(decide([release('a'), release('b')], { running: new Set(['b']) })).toEqual(['wait a', 'run b']);
});

it('ends all earlier releases before the one that replaces them runs, unless that is cancelled', () => {
  const earlier = [release('a', 'Returning'), release('b')];
  expect(decide([...earlier, release('c', undefined, { replaces: true }), release('d')])).toEqual([
    'end a Replaced',
    'end b Replaced',
    'wait d',
    'run c',
  ]);
  expect(decide([...earlier, release('c', undefined, { replaces: true, cancel: 'keep' })])).toEqual([
    'end c Cancelled',
    'wait b',
    'run a',
  ]);
});

it('lets no release replace a removal that has begun', () => {
  const down = { named: [], removesOrphans: false, claims: [] };
  const successor = () => release('b', undefined, { replaces: true });
  expect(decide([release('a', 'Running', { down }), successor()])).toEqual(['wait b', 'run a']);
  expect(decide([release('a', 'Waiting', { down }), successor()])).toEqual(['end a Replaced', 'run b']);
});

it('lets a cancelled release clean up before the next one starts', () => {
  expect(decide([release('a', 'Running', { cancel: 'return' }), release('b')])).toEqual(['wait b', 'run a']);
});

it('lets a release that was cancelled before its start clean up after the one that it has replaced', () => {
  const replaced = release('a', 'Replaced');
  Object.assign(replaced.status!, { startDigest: 'before' });
  expect(decide([replaced, release('b', undefined, { replaces: true, cancel: 'return' })])).toEqual(['run b']);
});

it('continues no release from before the store went back in time', () => {
  const before = [release('a', 'Running'), release('b')];
  const recoveredAt = new Date(++second * 1000).toISOString();
  expect(decide([...before, release('c')], { recoveredAt })).toEqual([
    'end a Interrupted',
    'end b Interrupted',
    'run c',
  ]);
});

it('runs four projects of a namespace at once, and keeps ten finished releases of each', () => {
  const projects = ['a', 'b', 'c', 'd', 'e'].map((project) =>
    release(project, project === 'e' ? 'Running' : undefined, { project }),
  );
  expect(decide(projects)).toEqual(['run e', 'run a', 'run b', 'run c', 'wait d']);
  expect(decide(Array.from({ length: 11 }, (_, index) => release(`r${index}`, 'Deployed')))).toEqual(['delete r0']);
});
