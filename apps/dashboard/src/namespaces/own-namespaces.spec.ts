import { type ObjectClient } from '#client';
import { type ControllerDependencies } from '#controller';
import { type AccessReviews } from '../sessions/access-reviews';
import { type Session } from '../sessions/session';
import { OwnNamespaces } from './own-namespaces';

/** Like the gateway on the bus, whose pages end at a size in bytes. */
const LONGEST_PAGE = 900;

/** The namespaces of a user whose only RoleBinding is at that position among 6,000. */
function namespacesWithBindingAt(position: number): Promise<readonly string[]> {
  const bindings = Array.from({ length: 6_000 }, (_, index) => ({
    metadata: { namespace: `team-${index}` },
    subjects: [{ kind: 'User', name: index === position ? 'member' : 'other' }],
  }));
  const list = (_: unknown, options: { limit: number; continue?: string }) => {
    const start = Number(options.continue ?? 0);
    const end = start + Math.min(options.limit, LONGEST_PAGE);
    const metadata = end < bindings.length ? { continue: String(end) } : {};
    return Promise.resolve({ metadata, items: bindings.slice(start, end) });
  };
  const mayList: AccessReviews['mayList'] = (_, { namespace }) => Promise.resolve(namespace !== '');
  const client = { list } as unknown as ObjectClient;
  const own = new OwnNamespaces({ mayList } as AccessReviews, { client } as ControllerDependencies);
  return own.of({ user: { name: 'member', groups: [] } } as unknown as Session);
}

it('reads 5,000 RoleBindings, even if the pages are shorter', async () => {
  expect(await namespacesWithBindingAt(4_999)).toEqual(['team-4999']);
  expect(await namespacesWithBindingAt(5_000)).toEqual([]);
});
