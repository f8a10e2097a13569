import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { commandFor, dataDirectory, directoryOfName } from '#cluster';
import { program } from './cli';
import { commandsOf } from './cluster-options';

let scratch: string;
let notes: string[];

function kubeconfigFor(names: string[], current: string): string {
  return JSON.stringify({
    'current-context': current,
    clusters: names.map((name) => ({ name, cluster: { server: `https://${name}.example` } })),
    contexts: names.map((name) => ({ name, context: { cluster: name } })),
  });
}

/** Leaves the files of these clusters on the machine. The context `prod` is for another machine. */
function createClusters(names: string[], currentContext: string): void {
  for (const name of names) {
    mkdirSync(directoryOfName(name), { recursive: true });
    writeFileSync(join(directoryOfName(name), 'cluster.json'), '{}');
    writeFileSync(join(directoryOfName(name), 'kubeconfig'), kubeconfigFor([name], name));
  }
  writeFileSync(join(scratch, 'kubeconfig'), kubeconfigFor([...names, 'prod'], currentContext));
}

/** The name of the cluster that the command's action would get. */
async function selectedBy(line: string): Promise<string> {
  const root = program();
  let selected = '';
  for (const command of commandsOf(root).filter(({ commands }) => commands.length === 0)) {
    command.configureOutput({ writeErr: () => undefined }).action(() => {
      const { dataDir, isRemote } = command.opts<{ dataDir: string; isRemote?: boolean }>();
      selected = isRemote ? 'remote' : relative(join(scratch, 'home/clusters'), dataDir).replace('..', 'default');
    });
  }
  await root.parseAsync(line.split(' '), { from: 'user' });
  return selected;
}

beforeEach(() => {
  scratch = mkdtempSync(join(tmpdir(), 'nestor-select-'));
  const env = { ...process.env, NESTOR_HOME: join(scratch, 'home'), KUBECONFIG: join(scratch, 'kubeconfig') };
  jest.replaceProperty(process, 'env', env);
  notes = [];
  jest.spyOn(console, 'error').mockImplementation((note: string) => void notes.push(note));
});
afterEach(() => {
  jest.restoreAllMocks();
  rmSync(scratch, { recursive: true });
});

describe.each(['status', 'compose ps', 'image ls', 'logs', 'user list', 'snapshot save a', 'store status'])(
  'nestor %s',
  (line) => {
    it.each([
      [['default', 'dev'], 'dev', '', 'default'],
      [['default', 'dev'], 'default', ' --name dev', 'dev'],
      [['default', 'dev'], 'default', ' --context dev', 'dev'],
      [['dev'], 'dev', '', 'dev'],
      [['dev'], 'prod', '', 'dev'],
      [['dev'], 'dev', ' --name default', 'default'],
      [['ci', 'dev'], 'dev', '', 'dev'],
      [['ci', 'dev'], 'prod', '', 'default'],
      [[], 'prod', '', 'default'],
    ])('with the clusters %j, the context %s and "%s" selects %s', async (clusters, context, flags, expected) => {
      createClusters(clusters, context);
      expect(await selectedBy(line + flags)).toBe(expected);
    });
  },
);

it.each(['up', 'config', 'down --purge', 'snapshot restore a', 'store trio'])(
  'nestor %s takes a named cluster only when told to',
  async (line) => {
    createClusters(['dev'], 'dev');
    expect(await selectedBy(line)).toBe('default');
    expect(notes.join().includes('--name selects one of: dev')).toBe(line !== 'up');
    expect(await selectedBy(`${line} --name dev`)).toBe('dev');
  },
);

it('prefers a flag to NESTOR_CLUSTER_NAME, and that to the default cluster', async () => {
  createClusters(['default', 'ci', 'dev'], 'default');
  process.env['NESTOR_CLUSTER_NAME'] = 'ci';
  expect(await selectedBy('status')).toBe('ci');
  expect(await selectedBy('status --name dev')).toBe('dev');
  expect(await selectedBy('status --context dev')).toBe('dev');
});

it.each([undefined, 'ci', 'dev'])(
  'advises a command for the same cluster, with NESTOR_CLUSTER_NAME=%s',
  async (variable) => {
    createClusters(['default', 'ci', 'dev'], 'dev');
    if (variable !== undefined) process.env['NESTOR_CLUSTER_NAME'] = variable;
    for (const name of ['default', 'dev']) {
      const advice = commandFor(dataDirectory(directoryOfName(name)), 'down --purge');
      expect(await selectedBy(advice.replace('nestor ', ''))).toBe(name);
    }
  },
);

it('refuses --name together with --kubeconfig', async () => {
  createClusters(['dev'], 'dev');
  await expect(selectedBy('user list --name dev --kubeconfig other')).rejects.toThrow('both select a cluster');
});

it('keeps the images and the store trio of the default directory reachable', async () => {
  createClusters(['dev'], 'dev');
  for (const folder of ['images', 'trio']) mkdirSync(join(scratch, 'home', folder));
  expect(await selectedBy('image ls')).toBe('default');
  for (const line of ['store status', 'store member remove 1', 'store snapshot save a'])
    expect(await selectedBy(line)).toBe('default');
  expect(await selectedBy('status')).toBe('dev');
});

it('uses another machine only with --context, and only for commands that can', async () => {
  createClusters(['dev'], 'prod');
  expect(await selectedBy('image ls --context prod')).toBe('remote');
  expect(await selectedBy('status --context prod')).toBe('remote');
  await expect(selectedBy('kubeconfig --context prod')).rejects.toThrow('not for a cluster on this machine');
  await expect(selectedBy('status --context dev --name dev')).rejects.toThrow('give only one of them');
});

it("names the cluster if it is not kubectl's, and the choices if it cannot choose", async () => {
  createClusters(['dev'], 'dev');
  await selectedBy('status');
  expect(notes).toEqual([]);
  createClusters(['dev'], 'prod');
  await selectedBy('status');
  createClusters(['ci', 'dev'], 'prod');
  await selectedBy('status');
  expect(notes).toEqual([
    `Note: using the cluster in ${directoryOfName('dev')}. kubectl's current context is prod at https://prod.example.`,
    'Note: there is no default cluster. --name selects one of: ci, dev',
    "Note: this acts on this machine only. For kubectl's cluster, add --context prod.",
  ]);
});

it.each(['status', 'volume list', 'team list', 'server backup list'])(
  'advises --context for %s on a laptop without a cluster',
  async (line) => {
    createClusters([], 'prod');
    await selectedBy(line);
    expect(notes).toEqual([expect.stringContaining('add --context prod')]);
  },
);

describe('nestor pki rotate-ca', () => {
  it('offers --ssh in its help, and not --context', () => {
    const help = commandsOf(program())
      .find((command) => command.name() === 'rotate-ca')!
      .helpInformation();
    expect(help).toContain('--ssh');
    expect(help).not.toContain('--context');
  });

  it('advises --ssh for the context of another machine, and still accepts one of this machine', async () => {
    createClusters(['default', 'dev'], 'default');
    await expect(selectedBy('pki rotate-ca --context prod')).rejects.toThrow(
      'give --ssh user@host instead of --context',
    );
    expect(await selectedBy('pki rotate-ca --context dev')).toBe('dev');
  });
});
