import { type ControllerRevision } from '#api';
import { contentHash } from './content-hash';
import { expiredRevisions, nextStep, oldestFirst, templateOf, templatePatch } from './controller-revision';

const template = (image: string) => ({
  metadata: { labels: { app: 'web' } },
  spec: { containers: [{ image, name: 'main' }] },
});

const revision = (number: number, image = `image:${number}`): ControllerRevision => ({
  metadata: { name: `web-${number}`, creationTimestamp: '2026-01-01T00:00:00Z' },
  data: templatePatch(template(image)),
  revision: number,
});

describe('templatePatch', () => {
  it('has the bytes that kubectl computes for the same template', () => {
    expect(JSON.stringify(templatePatch(template('a')))).toBe(
      '{"spec":{"template":{"$patch":"replace","metadata":{"labels":{"app":"web"}},"spec":{"containers":[{"image":"a","name":"main"}]}}}}',
    );
  });

  it('contains the whole template', () => {
    expect(templateOf(revision(1, 'a'))).toEqual(template('a'));
  });
});

describe('nextStep', () => {
  const [first, second] = [revision(1), revision(2)];

  it.each([
    ['creates the first revision', [], 'image:1', { type: 'create', number: 1 }],
    [
      'keeps the newest revision if the template has not changed',
      [first, second],
      'image:2',
      { type: 'keep', revision: second },
    ],
    ['creates a revision for a new template', [first, second], 'image:3', { type: 'create', number: 3 }],
    [
      'gives an old revision a new number on rollback',
      [first, second],
      'image:1',
      { type: 'renumber', revision: first, to: 3 },
    ],
  ])('%s', (_, revisions, image, expected) => {
    expect(nextStep(revisions, templatePatch(template(image)))).toEqual(expected);
  });
});

it('sorts revisions by number, creation and name', () => {
  const [late, twin] = [revision(1), revision(1)];
  late.metadata = { name: 'a', creationTimestamp: '2026-01-01T00:00:01Z' };
  twin.metadata = { name: 'web-0', creationTimestamp: '2026-01-01T00:00:00Z' };
  const sorted = oldestFirst([revision(10), revision(2), late, revision(1), twin]);
  expect(sorted.map(({ metadata }) => metadata?.name)).toEqual(['web-0', 'web-1', 'a', 'web-2', 'web-10']);
});

it.each([
  [2, ['web-1']],
  [0, ['web-1', 'web-3', 'web-4']],
  [3, []],
  [-1, []],
])('with a limit of %i, the oldest unused revisions beyond it expire', (limit, expected) => {
  const revisions = [1, 2, 3, 4].map((number) => revision(number));
  const expired = expiredRevisions(revisions, ({ metadata }) => metadata?.name === 'web-2', limit);
  expect(expired.map(({ metadata }) => metadata?.name)).toEqual(expected);
});

it('counts revisions in use towards the limit if asked to', () => {
  const revisions = [1, 2, 3].map((number) => revision(number));
  const expired = expiredRevisions(revisions, ({ metadata }) => metadata?.name === 'web-1', 2, true);
  expect(expired.map(({ metadata }) => metadata?.name)).toEqual(['web-2']);
});

describe('contentHash', () => {
  it('depends on the content and the collision count, not on the order of fields', () => {
    const a = { metadata: { labels: { a: '1', b: '2' } }, spec: { containers: [{ name: 'x', image: 'y' }] } };
    const b = { spec: { containers: [{ image: 'y', name: 'x' }] }, metadata: { labels: { b: '2', a: '1' } } };
    expect(contentHash(a, undefined)).toBe(contentHash(b, undefined));
    expect(contentHash(a, 1)).not.toBe(contentHash(a, undefined));
    expect(contentHash({ spec: { containers: [] } }, undefined)).not.toBe(contentHash(a, undefined));
  });

  it.each([
    ['web', undefined, '7965fb67b8'],
    ['esc', { a: '<&> \u2028 é \t \x7f 😀' }, '7cddbbdb6b'],
  ])("matches upstream's for the StatefulSet %s", (app, annotations, expected) => {
    const data = templatePatch({
      metadata: { labels: { app }, annotations },
      spec: {
        containers: [
          {
            name: 'c',
            image: 'app:1',
            imagePullPolicy: 'IfNotPresent',
            resources: {},
            terminationMessagePath: '/dev/termination-log',
            terminationMessagePolicy: 'File',
          },
        ],
        dnsPolicy: 'ClusterFirst',
        restartPolicy: 'Always',
        schedulerName: 'default-scheduler',
        securityContext: {},
        terminationGracePeriodSeconds: 30,
      },
    });
    expect(contentHash(data, 0)).toBe(expected);
  });
});
