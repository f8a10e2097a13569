/** @needs pinned-node */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createReadStream, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { createServer } from 'node:http';
import { type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { nestorProgram } from '#cluster';
import { writeNodeMirror } from '../tools/node-mirror';

jest.setTimeout(300_000);

let directory: string;
let mirror: string;
/** The owner, mode and path of each entry. */
let listing: string;
/** The Range header of each request to the mirror. */
const ranges: (string | undefined)[] = [];
const at = (path: string): string => join(directory, path);

/** Closes the first connection after a megabyte. */
const server = createServer(({ url = '', headers: { range } }, response) => {
  ranges.push(range);
  const file = at(`mirror${url}`);
  const { size } = statSync(file);
  const start = Number(/\d+/.exec(range ?? '0'));
  const headers = { 'content-length': size - start, 'content-range': `bytes ${start}-${size - 1}/${size}` };
  response.writeHead(start === 0 ? 200 : 206, headers);
  if (ranges.length > 1) createReadStream(file, { start }).pipe(response);
  else response.write(readFileSync(file).subarray(0, 1 << 20), () => response.socket?.end());
});

async function run(program: string, args: readonly string[], cache = 'cache'): Promise<string> {
  const env = { PATH: process.env['PATH'], HOME: directory, XDG_CACHE_HOME: at(cache), NESTOR_NODE_MIRROR: mirror };
  return (await promisify(execFile)(program, args, { cwd: directory, env })).stdout;
}

const packInto = (file: string): string[] => ['server', 'archive', '--arch', process.arch, '--output', file];
const inArchivedNode = (code: string): Promise<string> => run(at('nestor/node/bin/node'), ['--eval', code]);

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'nestor-archive-'));
  writeNodeMirror(at('mirror'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  mirror = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  await run(process.execPath, [nestorProgram, ...packInto('first.tar.gz')]);
  listing = await run('tar', ['--numeric-owner', '-xvvzf', 'first.tar.gz']);
});
afterAll(() => {
  server.close();
  rmSync(directory, { recursive: true });
});

it('downloads Node once, and resumes after a broken connection', async () => {
  await run(process.execPath, [nestorProgram, ...packInto('second.tar.gz')]);
  expect(ranges).toEqual([undefined, expect.stringMatching(/^bytes=[1-9]\d*-$/)]);
});

it('has only files that root owns and that others cannot change, and no source maps or compiled code', () => {
  const lines = listing.trimEnd().split('\n');
  expect(lines.filter((line) => !/^[d-]rw.r-.r-. 0\/0 .* nestor(\/|$)/.test(line))).toEqual([]);
  expect(lines.filter((line) => /\.(map|cache)$/.test(line))).toEqual([]);
});

it('has the licences and an SBOM with Node', () => {
  const read = (path: string): string => readFileSync(at(`nestor/${path}`), 'utf8');
  expect(read('node/LICENSE')).toContain('Node.js is licensed');
  expect(read('node_modules/typeorm/LICENSE')).toContain('Copyright');
  expect(read('dist/THIRD-PARTY-NOTICES')).toContain('fastify');
  for (const purl of ['npm/fastify@', 'npm/pg@', `generic/node@${process.versions.node}?arch=${process.arch}`])
    expect(read('dist/sbom.cdx.json')).toContain(`pkg:${purl}`);
});

it('has all code that is loaded from outside the bundle, and the Perl and the page of the build', async () => {
  const list = (root: string, pattern: RegExp): string[] =>
    readdirSync(join(root, 'dist'), { recursive: true, encoding: 'utf8' })
      .filter((path) => /^(apps|libs)\//.test(path) && pattern.test(path))
      .sort();
  const needed = /\.pl$|-thread\.js$|^apps\/[^/]+\/(main|worker)\.js$|^apps\/dashboard\/ui\/.*(?<!\.map)$/;
  expect(list(at('nestor'), needed)).toEqual(list(join(nestorProgram, '../..'), needed));
  // Loading each file also covers the imports that a thread makes only on first use.
  const output = await inArchivedNode(`
    const load = require('node:module').createRequire(process.cwd() + '/nestor/package.json');
    const { files, packages } = load('./dist/unbundled.json');
    for (const name of ['reflect-metadata', ...packages]) load(name);
    for (const file of files) if (!/(main|worker|compile|-thread)\\.js$/.test(file)) load('./' + file);
    console.log(...packages);`);
  expect(output).toMatch(/ pg .* typeorm .* yaml/);
});

it('compiles the bundle silently at the first command, and not again', async () => {
  expect(await run('sh', ['-c', 'nestor/nestor version 2>&1'])).toMatch(/^nestor [^\n]*\n$/);
  const isRejected = await inArchivedNode(`
    const bundle = new (require('./nestor/dist/libs/process/bundle').Bundle)();
    console.log(bundle.compile(bundle.contents.parts[0]).cachedDataRejected);`);
  expect(isRejected).toBe('false\n');
  const { ino } = statSync(at('nestor/dist/bundle/contents.json'));
  await run(at('nestor/nestor'), ['compile']);
  expect(statSync(at('nestor/dist/bundle/contents.json')).ino).toBe(ino);
});

it('gives the same bytes when the unpacked archive packs itself, without a cache or a download', async () => {
  const requests = ranges.length;
  await run(at('nestor/nestor'), packInto('again.tar.gz'), 'empty-cache');
  await run('cmp', ['first.tar.gz', 'again.tar.gz']);
  expect(ranges).toHaveLength(requests);
});
