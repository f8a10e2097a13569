import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { pollUntil, systemClock } from '#machinery';
import { digestOf } from '../../src/content/digest';
import { BlobFolder } from './blob-folder';

let directory: string;
let folder: BlobFolder;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'nestor-blobs-'));
  folder = new BlobFolder(directory, systemClock);
});
afterEach(() => rmSync(directory, { recursive: true }));

const write = (text: string) => folder.write('staging', digestOf(text), Readable.from([gzipSync(text)]));
const has = async (text: string) => (await folder.size('staging', digestOf(text))) !== undefined;
const assign = (uid: string, ...own: string[]) =>
  folder.assign('staging', uid, async () => own.map((text) => digestOf(text)));

it('keeps an unfinished upload for its namespace across a restart, and not for the next one with that name', async () => {
  await assign('first');
  await write('layer');
  folder = new BlobFolder(directory, systemClock);
  await assign('first');
  expect(await has('layer')).toBe(true);
  await assign('second');
  expect(await has('layer')).toBe(false);
});

it("keeps only the blobs of the namespace's images in a folder of an older version", async () => {
  await write('own');
  await write('left over');
  await assign('first', 'own');
  expect([await has('own'), await has('left over')]).toEqual([true, false]);
});

it('fails a write that began for the earlier namespace', async () => {
  await assign('first');
  const content = new PassThrough();
  const written = folder.write('staging', digestOf('layer'), content);
  content.write('lay');
  await pollUntil(systemClock, { timeoutMs: 5000, intervalMs: 5 }, () => content.readableLength === 0);
  await assign('second');
  content.end('er');
  await expect(written).rejects.toThrow('ENOENT');
  expect(await has('layer')).toBe(false);
});

it('forgets the owner of a namespace without blobs after an hour', async () => {
  await assign('first');
  await folder.removeUnwanted(new Map());
  expect(existsSync(join(directory, 'staging.owner'))).toBe(true);
  await new BlobFolder(directory, { ...systemClock, now: () => Date.now() + 3_700_000 }).removeUnwanted(new Map());
  expect(existsSync(join(directory, 'staging.owner'))).toBe(false);
});

it('refuses a blob whose digest is the chain ID of two layers', async () => {
  await expect(write(`${digestOf('base')} ${digestOf('top')}`)).rejects.toThrow('is a list of digests');
});
