import { appendFileSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { systemClock } from '#machinery';
import { type LogOptions } from '../container-runtime';
import { copyLog, parseEntry } from './container-log';
import { olderLogs, rotate } from './log-rotation';

const stamp = '2026-01-02T03:04:05.000000006+00:00';

describe('a log in CRI format', () => {
  let directory: string;
  let file: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'nestor-log-'));
    file = join(directory, 'log');
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  async function read(options: Partial<LogOptions> = {}): Promise<string> {
    let text = '';
    const output = new Writable({
      write(chunk: Buffer, _encoding, done) {
        text += chunk.toString();
        done();
      },
    });
    const source = { file, clock: systemClock, isComplete: () => Promise.resolve(true) };
    await copyLog(source, { follow: false, timestamps: false, ...options }, { stdout: output, stderr: output });
    return text;
  }

  test('joins partial lines, with one timestamp', async () => {
    writeFileSync(file, `${stamp} stdout P one \n${stamp} stdout F line\n${stamp} stderr F other\n`);
    expect(await read()).toBe('one line\nother\n');
    const time = '2026-01-02T03:04:05.000000006Z';
    expect(await read({ timestamps: true })).toBe(`${time} one line\n${time} other\n`);
    expect(await read({ tailLines: 1 })).toBe('other\n');
    expect(await read({ stream: 'Stdout', limitBytes: 3 })).toBe('one');
    expect(await read({ since: Date.parse('2027-01-01') })).toBe('');
  });

  test('ends although the container fills new files faster than the client reads', async () => {
    writeFileSync(file, `${stamp} stdout F old\n`);
    const lines: string[] = [];
    const output = new Writable({
      highWaterMark: 0,
      write(chunk: Buffer, _encoding, done) {
        if (lines.push(chunk.toString()) < 3) {
          renameSync(file, `${file}.1`);
          writeFileSync(file, `${stamp} stdout F new\n`);
        }
        setImmediate(done);
      },
    });
    const source = { file, clock: systemClock, isComplete: () => Promise.resolve(false) };
    await copyLog(source, { follow: false, timestamps: false }, { stdout: output, stderr: output });
    expect(lines).toEqual(['old\n']);
  });

  test('returns no more than the requested last lines while the container writes', async () => {
    writeFileSync(file, `${stamp} stdout F a\n${stamp} stdout F b\n`);
    const lines: string[] = [];
    const output = new Writable({
      highWaterMark: 0,
      write(chunk: Buffer, _encoding, done) {
        if (lines.push(chunk.toString()) === 1) appendFileSync(file, `${stamp} stdout F c\n`);
        setImmediate(done);
      },
    });
    const source = { file, clock: systemClock, isComplete: () => Promise.resolve(false) };
    await copyLog(source, { follow: false, timestamps: false, tailLines: 1 }, { stdout: output, stderr: output });
    expect(lines).toEqual(['b\n']);
  });

  test('reads rotated files first, oldest first', async () => {
    for (const line of ['a', 'b', 'c']) {
      writeFileSync(file, `${stamp} stdout F ${line}\n`);
      expect(await rotate(file, 1)).toBe(true);
    }
    expect(await read()).toBe('a\nb\nc\n');
    writeFileSync(file, `${stamp} stdout F d\n`);
    expect(await read()).toBe('a\nb\nc\nd\n');
    expect(await rotate(file)).toBe(false);
  });

  test('a slow reader gets every line although the log is rotated twice meanwhile', async () => {
    const line = (number: number): string => `${stamp} stdout F ${number}\n`;
    writeFileSync(file, line(0));
    let text = '';
    let isDone = false;
    const output = new Writable({
      highWaterMark: 1,
      write(chunk: Buffer, _encoding, done) {
        text += chunk.toString();
        const written = text.split('\n').length - 1;
        const next = written < 4 ? rotate(file, 1).then(() => writeFileSync(file, line(2 * written - 1))) : undefined;
        const after = next?.then(() => rotate(file, 1)).then(() => writeFileSync(file, line(2 * written)));
        isDone = written > 6;
        void Promise.resolve(after).then(() => done());
      },
    });
    const source = { file, clock: systemClock, isComplete: () => Promise.resolve(isDone) };
    await copyLog(source, { follow: true, timestamps: false }, { stdout: output, stderr: output });
    expect(text).toBe('0\n1\n2\n3\n4\n5\n6\n');
  });

  test('reports a rotation that was interrupted before the writer reopened the log', async () => {
    writeFileSync(`${file}.1`, `${stamp} stdout F a\n`);
    expect(await rotate(file)).toBe(true);
    rmSync(`${file}.1`);
    expect(await rotate(file)).toBe(false);
  });

  test('keeps at most five files', async () => {
    for (let line = 0; line < 8; line++) {
      writeFileSync(file, `${stamp} stdout F ${line}\n`);
      await rotate(file, 1);
    }
    expect(olderLogs(file)).toHaveLength(4);
    expect(await read()).toBe('4\n5\n6\n7\n');
  });

  test('ignores incomplete and malformed lines', () => {
    for (const text of ['', 'x', `${stamp} stdout`, `${stamp} elsewhere F text`]) {
      expect(parseEntry(Buffer.from(text))).toBeUndefined();
    }
  });
});
