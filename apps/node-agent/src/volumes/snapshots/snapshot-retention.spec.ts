import { type StoredSnapshot } from './snapshot-files';
import { orderForRemoval, selectReplaced, selectSurplus } from './snapshot-retention';

const HOUR = 3_600_000;
const at = (hour: number, name = `before-${hour}`, volume = 'a'): StoredSnapshot => ({
  volume,
  name,
  time: new Date(hour * HOUR).toISOString(),
});
const series = (length: number) => Array.from({ length }, (_, index) => at(index + 1));
const names = (snapshots: readonly StoredSnapshot[]) => snapshots.map(({ name }) => name);

it('keeps the last three snapshots of releases, and all states that rollbacks have replaced', () => {
  expect(names(selectReplaced([at(0, 'before-rollback-1'), ...series(5)], false))).toEqual(['before-1', 'before-2']);
});

it('keeps the oldest and the latest while releases fail, and at most eight', () => {
  expect(selectReplaced(series(8), true)).toEqual([]);
  expect(names(selectReplaced(series(9), true))).toEqual(['before-8']);
});

it("gives up outdated snapshots first, then recent ones and each volume's last, and replaced states at the end", () => {
  const all = [at(0, 'before-rollback-1'), at(1), at(2, 'only', 'b'), at(90), at(95)];
  const { outdated, others } = orderForRemoval(all, 100 * HOUR);
  expect([names(outdated), names(others)]).toEqual([
    ['before-1'],
    ['only', 'before-90', 'before-95', 'before-rollback-1'],
  ]);
});

it('bounds the snapshots of a node', () => {
  expect(names(selectSurplus(series(501), 0))).toEqual(['before-1']);
});
