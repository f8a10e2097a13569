import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { terminalDialog } from '#terminal';
import { type AgentClient, type OutputWriter } from '../connection/agent-client';
import { type Flag, toArguments } from './command-line';
import { RemoteCommand } from './remote-command';

const directory = mkdtempSync(join(tmpdir(), 'nestor-ssh-'));
afterAll(() => rmSync(directory, { recursive: true }));

function file(name: string, content: string): string {
  writeFileSync(join(directory, name), content);
  return join(directory, name);
}

const prepare = (name: string, operands: string[], ...flags: Flag[]) =>
  RemoteCommand.prepare(terminalDialog, { name, operands, flags });

async function place(command: Promise<RemoteCommand>) {
  const { line, files } = (await command).files.placeIn('/copies');
  const texts = Object.entries(files).map(([name, base64]) => [name, Buffer.from(base64, 'base64').toString()]);
  return { args: toArguments(line), files: Object.fromEntries(texts) };
}

describe("the laptop's files", () => {
  it('sends the file of a setting, but not the path that the machine writes to', async () => {
    const operands = [`backupKeyFile=${file('key', 'secret')}`, 'components.gateway.AUDIT_LOG_PATH=/var/log/audit'];
    expect(await place(prepare('server config set', operands))).toEqual({
      args: ['server', 'config', 'set', '--', 'backupKeyFile=/copies/0.copy', operands[1]],
      files: { '0.copy': 'secret' },
    });
  });

  it('sends the files that a cluster.yaml names, relative to its folder', async () => {
    file('key', 'secret');
    const config = file('cluster.yaml', 'backupKeyFile: key\nbackupLocation: /backups\n');
    expect(await place(prepare('server init', [], ['--config', config]))).toEqual({
      args: ['server', 'init', '--config=/copies/1.copy', '--'],
      files: { '0.copy': 'secret', '1.copy': 'backupKeyFile: /copies/0.copy\nbackupLocation: /backups\n' },
    });
  });

  it('uploads a backup only if the laptop has it, under a name that is safe in a script', async () => {
    const { args } = await place(prepare('server restore', [file("my $(backup)'.tar", 'data')]));
    expect(args.at(-1)).toMatch(/^\/var\/lib\/nestor-uploads\/[0-9a-f]{64}\/my___backup__\.tar$/);
    expect((await place(prepare('server restore', ['/backups/1.tar']))).args.at(-1)).toBe('/backups/1.tar');
  });

  it('does not look for a backup with a relative path on the machine', async () => {
    await expect(prepare('server restore', ['./missing.tar'])).rejects.toThrow('has no file ./missing.tar');
  });

  it('names a file that the laptop lacks', async () => {
    await expect(prepare('server restore', ['s3://a'], ['--key-file', '/root/key'])).rejects.toThrow(
      /cannot read \/root\/key, the file of --key-file.*must be on this computer/,
    );
  });
});

describe('the ID of a command', () => {
  const idOf = async (key: string, ...flags: Flag[]): Promise<string> =>
    (await prepare('server restore', ['s3://a'], ['--key-file', file('key', key)], ...flags)).id;

  it('stays the same with --yes, and with another name for the machine', async () => {
    expect(await idOf('a', ['--ssh', 'root@one'])).toBe(await idOf('a', ['--ssh', 'alias'], ['--yes']));
  });

  it('changes with the content of a file, and with a flag', async () => {
    expect(new Set([await idOf('a'), await idOf('b'), await idOf('a', ['--alone'])]).size).toBe(3);
  });

  it('is new for each run of a command that only reads', async () => {
    expect(await idOf('a', ['--dry-run'])).not.toBe(await idOf('a', ['--dry-run']));
    expect((await prepare('status', [])).id).not.toBe((await prepare('status', [])).id);
  });
});

describe('the note on a command that a machine advises', () => {
  afterEach(() => jest.restoreAllMocks());

  it.each([
    ['run nestor server leave there', 'machines, add --ssh'],
    ['run sudo nestor server leave there', 'machines, leave out sudo, and add --ssh'],
  ])('mentions sudo only if the advice has it: %s', async (advice, note) => {
    jest.spyOn(process.stderr, 'write').mockImplementation((_data, written: unknown) => {
      (written as () => void)();
      return true;
    });
    const runJob = async (_job: unknown, write: OutputWriter): Promise<number> => {
      await write('stderr', Buffer.from(`${advice}\n`));
      return 0;
    };
    const noted = jest.fn();
    const command = await RemoteCommand.prepare(
      { ...terminalDialog, note: noted },
      { name: 'status', operands: [], flags: [] },
    );
    await command.run({ machine: { name: 'root@a' }, runJob } as unknown as AgentClient);
    expect(noted.mock.calls).toEqual([[expect.stringContaining(note)]]);
  });
});
