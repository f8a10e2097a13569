import { summarizeWithEvidence } from '#diagnosis';
import { parseCronSchedule } from '#machinery';
import { type BackupSummary } from '#servers-api';
import { describeState, dueAt, describeUnsavedVolumes, readState } from './backup-state';
import { gapsOf } from './read-backup';

const hour = 3_600_000;
const schedule = { times: parseCronSchedule('@every 6h'), since: 0 };
const last: BackupSummary = {
  name: 'x',
  url: '/x',
  server: 'a',
  createdAt: new Date(10 * hour).toISOString(),
  bytes: 1,
  volumes: 0,
  missingVolumes: [],
  problems: [],
};
const attempt = { server: 'b', startedAt: 16 * hour };

function storeWith(values: Record<string, object>) {
  return {
    async range({ key }: { key: Buffer }) {
      const value = values[key.toString().split('/').at(-1)!];
      return { kvs: value === undefined ? [] : [{ value: Buffer.from(JSON.stringify(value)) }] };
    },
  };
}

it('counts from the last backup, and retries a failed one after an hour', () => {
  expect([{}, { last }, { last, attempt }].map((state) => dueAt(schedule, state) / hour)).toEqual([6, 16, 17]);
});

it.each([
  [{ last }, false, 17, []],
  [{ last }, false, 18, ['has not been taken']],
  [{ last, attempt }, true, 18, []],
  [{ last, attempt }, false, 16, ['on b has failed (it was interrupted)']],
  [
    { last, attempt: { ...attempt, error: 'AccessDenied' } },
    false,
    18,
    ['failed (AccessDenied)', 'has not been taken'],
  ],
  [{ last: { ...last, problems: ['c is down'] } }, false, 11, ['incomplete (c is down)']],
])('reports the problems of state %#', (state, isRunning, now, problems) => {
  expect(describeState(state, schedule, isRunning, now * hour).problems.map(summarizeWithEvidence)).toEqual(
    problems.map((text): unknown => expect.stringContaining(text)),
  );
});

it.each([
  ['an interruption after a recent backup', true, last, 17, 'warning'],
  ['an interruption after a backup that is a day old', true, last, 34, 'critical'],
  ['an interruption after an incomplete backup', true, { ...last, problems: ['c is down'] }, 17, 'critical'],
  ['an interruption of the first backup', true, undefined, 17, 'critical'],
  ['a failure after a recent backup', false, last, 17, 'critical'],
])('chooses the severity of %s', (_, isInterrupted, before, now, severity) => {
  const state = { last: before, attempt: { ...attempt, error: 'stopped', isInterrupted } };
  const { problems } = describeState(state, undefined, false, now * hour);
  expect(problems.find(({ id }) => id === 'backup-failed')?.severity).toBe(severity);
});

it('counts a backup that was killed as interrupted', () => {
  const { problems } = describeState({ last, attempt: { ...attempt, error: undefined } }, undefined, false, 17 * hour);
  expect(problems).toMatchObject([{ id: 'backup-failed', severity: 'warning' }]);
});

it('names the volumes of workers and of servers that are down', () => {
  const volumes = ['a', 'b', 'w'].map((node) => ({ name: `pvc-${node}`, node, claim: `shop/${node}` }));
  const reports = new Map([
    ['a', { saved: ['pvc-a'], skipped: [], problems: [], notes: [] }],
    ['b', { saved: [], skipped: ['pvc-b'], problems: ['it does not respond'], notes: [] }],
  ]);
  expect(gapsOf({ version: '1.0.0', servers: ['a', 'b'], volumes }, reports)).toEqual({
    missingVolumes: ['shop/b on b', 'shop/w on w, which is not in the cluster'],
    partialVolumes: [],
    problems: ['b: it does not respond'],
    namespaceProblems: [],
  });
});

it('reports volumes that are a day old and in no backup', () => {
  const volumes = ['2026-03-01', '2026-03-05', '2026-03-10'].map((createdAt) => ({ createdAt }));
  const after = (createdAt?: string) =>
    describeUnsavedVolumes(
      volumes,
      { last: (createdAt && { createdAt }) as never },
      Date.parse('2026-03-10T12:00Z'),
    ).map(({ summary }) => summary);
  expect(after()).toEqual([expect.stringContaining('2 of 3')]);
  expect(after('2026-03-03')).toEqual([expect.stringContaining('1 of 3')]);
  expect(after('2026-03-06')).toEqual([]);
});

it.each([
  ['forgets the backup that was running when a recovered store was saved', '2026-03-01T00:00:02Z', {}],
  ['keeps a backup that was interrupted after the recovery', '2026-03-01T00:00:00Z', { unverified: ['own.tar'] }],
])('%s', async (_, time, expected) => {
  const state = { attempt: { server: 'a', startedAt: Date.parse('2026-03-01T00:00:01Z') }, unverified: ['own.tar'] };
  const store = storeWith({ backups: state });
  const { attempt, ...rest } = await readState(
    store as never,
    { cluster: { name: 'c' }, self: { recoveries: [{ time }] }, config: { options: {} } } as never,
  );
  expect([rest, attempt !== undefined]).toEqual([expected, 'unverified' in expected]);
});

it.each([
  ['from a backup', { isFromBackup: true, time: new Date(11 * hour).toISOString() }, 'last backup: unknown'],
  ['from a backup, and a later backup', { isFromBackup: true, time: new Date(9 * hour).toISOString() }, ', /x '],
  ["from the server's own store", { time: new Date(11 * hour).toISOString() }, ', /x '],
])('names the last backup only if it is known, after a recovery %s', async (_, recovery, expected) => {
  const server = { cluster: { name: 'c' }, self: { recoveries: [recovery] }, config: { options: {} } };
  const state = await readState(storeWith({ backups: { last } }) as never, server as never);
  expect(describeState(state, undefined, false, 12 * hour).lines[0]).toContain(expected);
});

it.each([
  ['reports that the last backup is incomplete', false, [{ id: 'backup-incomplete' }]],
  ['does not report an incomplete backup that later ones may have replaced', true, []],
])('%s', (_, mayLackBackups, expected) => {
  const state = { last: { ...last, problems: ['a volume is missing'] }, mayLackBackups };
  expect(describeState(state, undefined, false, 12 * hour).problems).toMatchObject(expected);
});

it.each([
  ['an intact repository', { location: 'restic:/a' }, undefined],
  ['a damaged repository', { location: 'restic:/a', damage: 'a pack is missing' }, 'restic:/a'],
  [
    'a repository whose predecessor is not copied yet',
    { location: 'restic:/b', predecessor: { location: 'restic:/a' } },
    'restic:/a',
  ],
])('knows whether to copy earlier backups when the location moves away from %s', async (_, repository, from) => {
  const store = storeWith({ backups: { repository } });
  const server = { cluster: { name: 'c' }, self: {}, config: { options: { backupLocation: 'restic:/new' } } };
  expect((await readState(store as never, server as never)).repository?.predecessor?.location).toBe(from);
});

it.each([
  [
    'the present repository',
    'restic:/a',
    { location: 'restic:/a', damage: 'wrong bytes', reportedDamage: 'unchecked' },
  ],
  ['an earlier repository', 'restic:/old', { location: 'restic:/a' }],
])("applies a restore's report on %s to that one alone", async (_, location, expected) => {
  const store = storeWith({
    backups: { repository: { location: 'restic:/a' } },
    'backup-damage': { location, error: 'wrong bytes' },
  });
  const server = { cluster: { name: 'c' }, self: {}, config: { options: { backupLocation: 'restic:/a' } } };
  expect((await readState(store as never, server as never)).repository).toEqual(expected);
});
