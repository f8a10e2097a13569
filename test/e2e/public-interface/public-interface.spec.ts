import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { findBreakingChanges } from './compare';
import { InterfaceRecord } from './record';

/** The version that released.txt describes. */
const RELEASED = '0.4.0';
/** Reported changes that break no user, each with the reason. */
const HARMLESS: Readonly<Record<string, string>> = {};

const root = join(__dirname, '../../..');
const EXTRACTION_MS = 300_000;

async function extractCurrentInterface(): Promise<string> {
  const directory = mkdtempSync(join(tmpdir(), 'nestor-record-'));
  const file = join(directory, 'current.txt');
  try {
    const args = [join(__dirname, 'write-record.mjs'), root, file];
    await promisify(execFile)(process.execPath, args, { timeout: EXTRACTION_MS, killSignal: 'SIGKILL' });
    return readFileSync(file, 'utf8');
  } finally {
    rmSync(directory, { recursive: true });
  }
}

function compare(released: string, current: string, notes = ''): string[] {
  return findBreakingChanges(InterfaceRecord.parse(released), InterfaceRecord.parse(current), notes);
}

it(
  `keeps the public interface of ${RELEASED}`,
  async () => {
    const [notes] = readFileSync(join(root, 'CHANGELOG.md'), 'utf8').split(`\n## ${RELEASED}\n`);
    const released = readFileSync(join(__dirname, 'released.txt'), 'utf8');
    const current = await extractCurrentInterface();
    expect(compare(released, current, notes).sort()).toEqual(Object.keys(HARMLESS).sort());
  },
  EXTRACTION_MS,
);

describe('the comparison', () => {
  it.each([
    ['a removed item', 'command a\ncommand b', 'command a', 'command b: removed'],
    ['a removed label', 'metric a ; gauge ; {pod}', 'metric a ; gauge', 'metric a: lost "{pod}"'],
    ['another signature', 'value a ; () => string', 'value a ; () => void', 'value a: lost "() => string"'],
    ['a new requirement', 'command a', 'command a ; requires --to', 'command a: now requires --to'],
  ])('reports %s, even if the notes name it', (_, released, current, change) => {
    expect(compare(released, current, '`a`, `b` and `--to`')).toEqual([change]);
  });

  it('accepts a reworded default unless its numbers differ', () => {
    const released = 'flag --port ; default 6443 or a free one';
    expect(compare(released, 'flag --port ; default 6443, else any port')).toEqual([]);
    expect(compare(released, 'flag --port ; default 8443 or a free one')).toHaveLength(1);
  });

  it('accepts additions, and the end of a requirement', () => {
    expect(compare('command a ; requires --to', 'command a ; alias b\ncommand c ; requires --to')).toEqual([]);
  });

  it.each([
    ['', 1],
    ['`TTL` has changed.\n`AGE` is `2h`.', 1],
    ['`TTL` is now `2h`.', 0],
  ])('accepts a new default only if a line of the notes has its name and value: %j', (notes, count) => {
    expect(compare('key dns.TTL ; default `1h`', 'key dns.TTL ; default `2h`', notes)).toHaveLength(count);
  });
});
