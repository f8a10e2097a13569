/** @needs root docker busybox nginx postgres redis */
import { execFile, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { WebSocket } from 'ws';
import { eventually } from '../../tools/eventually';
import { NestorCluster } from '../../tools/nestor';
import { UnprivilegedUser } from '../../tools/unprivileged-user';

const run = promisify(execFile);
const nestor = join(__dirname, '../../../bin/nestor');
const image = 'nestor-test/branch-servers';

jest.setTimeout(240_000);

describe('three worktrees of one project, without root', () => {
  const user = new UnprivilegedUser({ groups: ['docker'], hasAllPrograms: true });
  const cluster = new NestorCluster({ runtime: 'auto', user });
  const [main, fix, feature] = ['branches', 'branches-fix', 'branches-feature'];
  const urls = new Map<string, string>();

  const asUser = (worktree: string, ...words: string[]): [string, string[], object] => {
    const [program = '', ...args] = [...user.command, ...words];
    return [program, args, { cwd: join(user.home, worktree), env: { ...user.environment, NESTOR_HOME: cluster.home } }];
  };
  const composeCommand = (worktree: string, args: string[]) =>
    asUser(worktree, process.execPath, nestor, 'compose', ...args);
  const compose = (worktree: string, ...args: string[]) => run(...composeCommand(worktree, args));
  const composeJson = async <T>(worktree: string, ...args: string[]) =>
    JSON.parse(String((await compose(worktree, ...args, '-o', 'json')).stdout)) as T;
  const query = async (worktree: string, sql: string) =>
    String((await compose(worktree, 'exec', 'db', 'psql', '-h', '127.0.0.1', '-Atc', sql)).stdout).trim();
  const setVersion = (worktree: string, version: string) =>
    writeFileSync(join(user.home, worktree, 'src/version'), version);

  const up = async (worktree: string, ...args: string[]) => {
    const summary = await composeJson<{ replicas: { Service: string; URL: string }[] }>(worktree, 'up', ...args);
    urls.set(worktree, summary.replicas.find(({ Service }) => Service === 'web')!.URL);
    return summary;
  };
  const curl = async (url = '') => (await run('curl', ['-sS', '--noproxy', '*', '--max-time', '5', url])).stdout;
  const expectPages = (pages: Record<string, string>) =>
    eventually(async () => {
      for (const [worktree, page] of Object.entries(pages)) expect(await curl(urls.get(worktree))).toBe(page);
    }, 30_000);

  beforeAll(async () => {
    cpSync(join(__dirname, 'projects/branches'), join(user.home, main), { recursive: true });
    execFileSync('chown', ['-R', `${user.uid}`, join(user.home, main)]);
    const git = ['git', '-c', 'user.name=test', '-c', 'user.email=test@example.com'];
    for (const command of ['init', 'add .', 'commit -m first', `worktree add ../${fix}`, `worktree add ../${feature}`])
      await run(...asUser(main, ...git, ...command.split(' ')));
    setVersion(fix, 'fix');
    setVersion(feature, 'feature');
    const archive = join(user.home, 'image.tar');
    await Promise.all([run(join(__dirname, 'image.sh'), [archive]), cluster.up()]);
    await cluster.nestor('image', 'import', archive, image);
    await up(main);
    await query(main, "create table notes (note text); insert into notes values ('first')");
  });
  afterAll(async () => {
    await cluster.purge();
    const built = ['latest', 'copy-fix', 'copy-feature'].map((tag) => `branches-web:${tag}`);
    spawnSync('docker', ['image', 'rm', image, ...built]);
    user.remove();
  });

  it('serves the original under its name and its published port, and only on loopback', async () => {
    expect(urls.get(main)).toMatch(/^http:\/\/web\.branches\.localhost(:\d+)?$/);
    await expectPages({ [main]: 'main: first' });
    expect(await curl('http://127.0.0.1:28070')).toBe('main: first');
    const port = new URL(urls.get(main)!).port || '80';
    const { stdout } = await run('ss', ['-Hltn', `sport = :${port}`]);
    expect(stdout.trim().split('\n')).toEqual([expect.stringContaining(` 127.0.0.1:${port} `)]);
  });

  it("names --copy, and does not let a second worktree take the first one's data", async () => {
    await expect(compose(fix, '-p', 'branches', 'up', '--yes')).rejects.toThrow('--copy fix runs a separate copy');
  });

  it('gives each copy its own code, and the rows that the original had while it was written to', async () => {
    // Each transaction keeps the sum at zero.
    await query(main, 'create table accounts (amount int); insert into accounts values (0), (0)');
    const transfer =
      'do $$ begin loop insert into accounts values (1), (-1); commit; perform pg_sleep(0.01); end loop; end $$';
    const writer = query(main, transfer).catch((error: Error) => error.message);
    const summaries = await Promise.all([up(fix, '--copy', 'fix'), up(feature, '--copy', 'feature')]);
    await query(main, "select pg_cancel_backend(pid) from pg_stat_activity where query like 'do %'");
    expect(await writer).toContain('canceling statement due to user request');

    expect(summaries).toMatchObject([{ namespace: 'branches--fix' }, { project: 'branches', copy: 'feature' }]);
    expect(urls.get(fix)).toMatch(/^http:\/\/web\.fix\.branches\.localhost/);
    expect(await query(fix, 'select sum(amount), count(*) > 2 from accounts')).toBe('0|t');
    for (const worktree of [main, fix, feature]) await query(worktree, `insert into notes values ('in ${worktree}')`);
    await expectPages({
      [main]: 'main: first,in branches',
      [fix]: 'fix: first,in branches-fix',
      [feature]: 'feature: first,in branches-feature',
    });
    const { PublishedPort } = await composeJson<{ PublishedPort: number }>(fix, 'port', 'web', '3000');
    expect(await curl(`http://127.0.0.1:${PublishedPort}`)).toBe('fix: first,in branches-fix');
  });

  it('passes WebSockets to the copy', async () => {
    const { host, port } = new URL(urls.get(fix)!);
    const socket = new WebSocket(`ws://127.0.0.1:${port || 80}`, { headers: { host } });
    const [message] = (await once(socket, 'message')) as [Buffer];
    socket.terminate();
    expect(String(message)).toBe('fix');
  });

  it("syncs a worktree's files only to its copy", async () => {
    const watcher = spawn(...composeCommand(fix, ['watch', '--no-up', '-o', 'json']));
    let output = '';
    watcher.stdout.on('data', (chunk) => (output += chunk));
    watcher.stderr.resume();
    const readEvents = () =>
      output
        .split('\n')
        .slice(0, -1)
        .map((line): unknown => JSON.parse(line));
    try {
      await eventually(() => expect(readEvents()).toEqual([{ event: 'watching', services: ['web'] }]), 30_000);
      setVersion(fix, 'saved');
      await expectPages({ [fix]: 'saved: first,in branches-fix', [main]: 'main: first,in branches' });
      await eventually(() => expect(readEvents()[1]).toMatchObject({ event: 'synced', service: 'web', changes: 1 }));
    } finally {
      watcher.kill();
    }
  });

  it('ends all three with nestor stop, and brings them back with nestor start', async () => {
    await cluster.nestor('stop');
    await expect(curl(urls.get(main))).rejects.toThrow('Failed to connect');
    expect(user.processes()).toEqual([]);
    await cluster.nestor('start');
    await expectPages({
      [main]: 'main: first,in branches',
      // The container keeps the file that watch has synced.
      [fix]: 'saved: first,in branches-fix',
      [feature]: 'feature: first,in branches-feature',
    });
  });

  it('follows a worktree that git moves, and protects the original from an unknown directory', async () => {
    await run(...asUser(main, 'git', 'worktree', 'move', `../${fix}`, '../moved'));
    const { stdout } = await compose('moved', '-p', 'branches', 'down', '--volumes', '--dry-run');
    expect(stdout).toContain('of the copy fix of branches');
    await run(...asUser(main, 'git', 'worktree', 'move', '../moved', `../${fix}`));
    cpSync(join(__dirname, 'projects/branches'), join(user.home, 'elsewhere'), { recursive: true });
    const removal = compose('elsewhere', '-p', 'branches', 'down', '--volumes');
    await expect(removal).rejects.toThrow('To accept this, add --no-copy');
    await expect(compose(main, '--copy', 'typo', 'logs')).rejects.toThrow('has no copy typo');
  });

  it('removes only the copy with down --volumes, also if the command is repeated', async () => {
    await compose(fix, 'down', '--volumes');
    await compose(fix, 'down', '--volumes');
    expect(await cluster.kubectl('get', 'pods,pvc', '-n', 'branches--fix', '-o', 'name')).toBe('');
    expect((await run('docker', ['images', '--quiet', 'branches-web:copy-fix'])).stdout).toBe('');
    await expectPages({ [main]: 'main: first,in branches', [feature]: 'feature: first,in branches-feature' });
  });

  it('lists a copy with its directory and size, and prunes it when the directory is gone', async () => {
    const directory = join(user.home, feature);
    const [, copy] = await composeJson<{ Size: number }[]>(main, 'ls');
    expect(copy).toMatchObject({ Copy: 'feature', Directory: directory, DirectoryGone: false });
    expect(copy?.Size).toBeGreaterThan(10e6);
    expect(await composeJson(main, 'prune')).toEqual([]);
    rmSync(directory, { recursive: true });
    await expect(compose(main, 'prune', '--yes')).rejects.toThrow('add --accept moved-copy:branches--feature');
    const prune = ['prune', '--accept', 'moved-copy:branches--feature'];
    await expect(compose(main, ...prune)).rejects.toThrow(/the copy feature .*add --yes/);
    expect(await composeJson(main, ...prune, '--yes')).toEqual([{ project: 'branches', copy: 'feature', directory }]);
    expect(await composeJson(main, 'ls')).toMatchObject([{ Namespace: 'branches', Status: 'running(2)' }]);
    await expectPages({ [main]: 'main: first,in branches' });
  });
});
