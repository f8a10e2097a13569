import { isKeptFor, namespaceUidAnnotation, reviewInIncarnation } from './past-access';

const namespace = (uid: string) => ({ metadata: { name: 'staging', uid, creationTimestamp: '2026-01-02T00:00:00Z' } });

it.each([
  ['2026-01-01T00:00:00Z', 'blog', true],
  ['2026-01-03T00:00:00Z', 'shop', false],
  ['2026-01-01T00:00:00Z', undefined, false],
  ['2026-01-03T00:00:00Z', undefined, true],
])('decides whether an object of %s with the UID %s is kept for the namespace', (creationTimestamp, uid, isOwn) => {
  const annotations = uid === undefined ? undefined : { [namespaceUidAnnotation]: uid };
  expect(isKeptFor(namespace('blog'), { metadata: { creationTimestamp, annotations } })).toBe(isOwn);
});

it('grants no incarnation if the namespace is created again during the review', async () => {
  let current = namespace('shop');
  const review = async (): Promise<void> => {
    current = namespace('blog');
  };
  await expect(reviewInIncarnation(async () => current, review)).rejects.toThrow('just deleted or created');
  expect((await reviewInIncarnation(async () => current, review)).incarnation).toMatchObject([{ uid: 'blog' }]);
});
