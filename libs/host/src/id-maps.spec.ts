import { hasId, idMapArguments, ownIds, parseIdMap, withSubordinateIds } from './id-maps';

const user = { name: 'ada', uid: 1000, gid: 100 };

test('maps only the own user and group, to root', () => {
  const { users, groups } = ownIds(user);
  expect([idMapArguments(users), idMapArguments(groups)]).toEqual(['0 1000 1', '0 100 1']);
  expect([hasId(users, 0), hasId(users, 1), hasId(users, 1000)]).toEqual([true, false, false]);
});

test('maps the subordinate ranges of a user, found by name or ID, one after the other', () => {
  const subuid = '# comment\nbob:100000:65536\nada:200000:1000\n1000:500000:5\nada:7:0\nada:not:numbers\n';
  const maps = withSubordinateIds(user, subuid, 'ada:300000:65536\n');
  expect(idMapArguments(maps?.users ?? [])).toBe('0 1000 1 1 200000 1000 1001 500000 5');
  expect(idMapArguments(maps?.groups ?? [])).toBe('0 100 1 1 300000 65536');
  expect([1, 1000, 1005, 1006].map((id) => hasId(maps?.users ?? [], id))).toEqual([true, true, true, false]);
});

test('ignores subordinate IDs unless there are ranges for both users and groups', () => {
  expect(withSubordinateIds(user, 'ada:200000:1000\n', '')).toBeUndefined();
  expect(withSubordinateIds(user, 'ada2:200000:1000\n', 'ada:200000:1000\n')).toBeUndefined();
});

test('parses /proc/pid/uid_map', () => {
  expect(parseIdMap('         0       1000          1\n         1     100000      65536\n')).toEqual([
    { inside: 0, outside: 1000, count: 1 },
    { inside: 1, outside: 100_000, count: 65_536 },
  ]);
});
