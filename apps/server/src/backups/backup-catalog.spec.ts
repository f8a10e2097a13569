import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type BackupSummary } from '#servers-api';
import { applyRetention, backupName, listBackups, writeSummary } from './backup-catalog';
import { DirectoryLocation } from './directory-location';

let directory: string;
let location: DirectoryLocation;
const note = jest.fn();

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'nestor-backups-'));
  location = new DirectoryLocation(directory);
});
afterEach(() => rmSync(directory, { recursive: true }));

async function add(day: number, problems: string[] = [], cluster = '0123abcd', gaps = {}): Promise<BackupSummary> {
  const createdAt = `2026-01-0${day}T00:00:00.000Z`;
  const name = backupName(cluster, createdAt, 'archive');
  const summary = {
    name,
    url: location.urlOf(name),
    server: 'a',
    createdAt,
    bytes: 0,
    volumes: 0,
    missingVolumes: [],
    problems,
    ...gaps,
  };
  writeFileSync(summary.url, '');
  await writeSummary(location, summary);
  return summary;
}

it("deletes only this cluster's oldest backups and drafts", async () => {
  const [foreign, old, kept, newest] = [await add(1, [], 'ffffffff'), await add(2), await add(3), await add(4)];
  const others = ['notes.txt', `${old.name}.copy`, `${foreign.name}.part`];
  for (const name of [...others, `${old.name}.part`]) writeFileSync(join(directory, name), '');
  expect(await applyRetention(location, newest, 2, note)).toEqual([old.name]);
  const left = [foreign, kept, newest].flatMap(({ name }) => [name, `${name}.json`]);
  expect(readdirSync(directory).sort()).toEqual([...left, ...others].sort());
});

it('keeps the last complete backup while later ones have problems', async () => {
  const [, good, , newest] = [await add(1), await add(2), await add(3, ['b is down']), await add(4, ['b is down'])];
  await applyRetention(location, newest, 1, note);
  expect(await listBackups(location, note)).toEqual([good, newest]);
});

it('keeps the last copy and the last whole copy of a volume, while no backup is complete', async () => {
  const withGaps = (day: number, gaps: object) => add(day, [], undefined, { namespaceProblems: ['a hook'], ...gaps });
  const [, whole, partial, , newest] = [
    await withGaps(1, {}),
    await withGaps(2, {}),
    await withGaps(3, { partialVolumes: ['n/db on b'] }),
    await withGaps(4, { missingVolumes: ['n/db on b'] }),
    await withGaps(5, { missingVolumes: ['n/db on b, which is not in the cluster'] }),
  ];
  await applyRetention(location, newest, 1, note);
  expect(await listBackups(location, note)).toEqual([whole, partial, newest]);
});

it('keeps the new backup of a server whose clock is behind', async () => {
  const [, newest] = [await add(5), await add(1)];
  await applyRetention(location, newest, 1, note);
  expect(await listBackups(location, note)).toEqual([newest]);
});

it('keeps a backup whose summary is damaged, and says so', async () => {
  writeFileSync(`${(await add(1)).url}.json`, '{');
  expect(await applyRetention(location, await add(2), 1, note)).toEqual([]);
  expect(note).toHaveBeenCalledWith(expect.stringContaining('is damaged'));
});

it('leaves no file of a backup that fails', async () => {
  const writing = location.write('x', async (write) => {
    await write(Buffer.alloc(2 << 20));
    throw new Error('a server is gone');
  });
  await expect(writing).rejects.toThrow('a server is gone');
  expect(readdirSync(directory)).toEqual([]);
});
