import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Random } from '#testing';
import { Disk } from './disk';

const writeSynchronously = `
  const [, file, text, position] = process.argv;
  fs.open(file, fs.constants.O_RDWR | fs.constants.O_DSYNC, 0o600, (_, descriptor) =>
    fs.write(descriptor, Buffer.from(text), 0, text.length, Number(position), () => {}));`;

it('loses a failed write in a power failure, but not a durable write that has replaced one', () => {
  const directory = mkdtempSync(join(tmpdir(), 'nestor-disk-'));
  const file = join(directory, 'log');
  const disk = new Disk(directory);
  const env = { ...disk.env, STORE_DATA_DIR: directory };
  const write = (text: string, position: number) =>
    execFileSync(process.execPath, [...Disk.preload, '-e', writeSynchronously, file, text, String(position)], { env });
  const losingAll = new Random(1);
  jest.spyOn(losingAll, 'chance').mockReturnValue(true);
  try {
    writeFileSync(file, '......');
    disk.break();
    write('aa', 0);
    write('bb', 2);
    disk.heal();
    write('cc', 0);
    expect(readFileSync(file, 'utf8')).toBe('ccbb..');
    disk.losePower(directory, losingAll);
    expect(readFileSync(file, 'utf8')).toBe('cc....');
  } finally {
    rmSync(directory, { recursive: true });
  }
});
