import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger } from '#telemetry';
import { FakeClock } from '#testing';
import { type AuditLogOptions } from '../../config';
import { AuditLog } from './audit-log';

const DAY_MS = 86_400_000;

describe('AuditLog', () => {
  let directory: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'nestor-audit-'));
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  const open = (
    clock: FakeClock,
    more: Partial<AuditLogOptions> = {},
    onLost: (events: number) => void = () => undefined,
  ) => {
    const options = { path: join(directory, 'a', 'audit.log'), maxAgeDays: 0, maxBackups: 0, maxBytes: 0, ...more };
    return AuditLog.open(options, clock, silentLogger(), onLost);
  };
  const files = () => readdirSync(join(directory, 'a')).sort();
  const content = (name: string) => readFileSync(join(directory, 'a', name), 'utf8');
  /** Writes one event, so that each can have a file of its own. */
  const write = async (log: AuditLog, line: string): Promise<void> => {
    log.append(line);
    await (log as unknown as { writing?: Promise<void> }).writing;
  };

  it('appends events to a file that only its owner can read', async () => {
    const clock = new FakeClock();
    const first = await open(clock);
    first.append('1');
    first.append('2');
    await first.close();
    const second = await open(clock);
    second.append('3');
    await second.close();
    expect(content('audit.log')).toBe('1\n2\n3\n');
    expect(statSync(join(directory, 'a', 'audit.log')).mode & 0o777).toBe(0o600);
  });

  it('rotates the file, and removes files that are too many or too old', async () => {
    const clock = new FakeClock();
    const log = await open(clock, { maxBytes: 4, maxBackups: 2, maxAgeDays: 3 });
    writeFileSync(join(directory, 'a', 'audit-notes.log'), 'of somebody else');
    for (const line of ['aaa', 'bbb', 'ccc', 'ddd']) {
      await write(log, line);
      await clock.advance(DAY_MS);
    }
    expect(files()).toHaveLength(4);
    expect(files().map(content)).toEqual(['bbb\n', 'ccc\n', 'of somebody else', 'ddd\n']);
    await clock.advance(5 * DAY_MS);
    await write(log, 'eee');
    await log.close();
    expect(files().map(content)).toEqual(['ddd\n', 'of somebody else', 'eee\n']);
  });

  it('counts events that it cannot write, and continues afterwards', async () => {
    const lost: number[] = [];
    const log = await open(new FakeClock(), { maxBytes: 1 }, (events) => lost.push(events));
    await write(log, 'first');
    rmSync(join(directory, 'a'), { recursive: true });
    await write(log, 'second');
    expect(lost).toEqual([1]);
    writeFileSync(join(directory, 'file'), '');
    await log.close();
  });

  it('makes new requests wait while too much is not written', async () => {
    const log = await open(new FakeClock());
    expect(log.room()).toBeUndefined();
    for (let i = 0; i < 17; i++) log.append('x'.repeat(1 << 20));
    await log.room();
    expect(log.room()).toBeUndefined();
    await log.close();
    expect(statSync(join(directory, 'a', 'audit.log')).size).toBe(17 * ((1 << 20) + 1));
  });

  it('does not open a log that cannot be written', async () => {
    writeFileSync(join(directory, 'a'), '');
    chmodSync(join(directory, 'a'), 0o600);
    await expect(open(new FakeClock())).rejects.toThrow(/EEXIST|ENOTDIR/);
  });
});
