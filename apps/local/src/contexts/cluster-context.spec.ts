import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { parse } from 'yaml';
import { dataDirectory } from '#cluster';
import { kubeconfig } from '#pki';
import { ClusterContext } from './cluster-context';

const on = { mergeKubeconfig: true, switchContext: true };
const foreign = `# my clusters
apiVersion: v1
kind: Config
clusters:
- cluster:
    server: https://prod.invalid # do not touch
  name: prod
contexts:
- context: {cluster: prod, user: prod}
  name: prod
current-context: prod
users:
- name: prod
  user:
    token: 0123
`;
const unselected = foreign.replace('current-context: prod', 'current-context: ""');

type Named<Key extends string> = ({ name: string } & Record<Key, Record<string, unknown>>)[];
interface Config {
  clusters: Named<'cluster'>;
  users: Named<'user'>;
  contexts: Named<'context'>;
  'current-context': string;
}

let home: string;
let file: string;
beforeEach(() => {
  home = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'nestor-contexts-')));
  file = join(home, '.kube', 'config');
  fs.mkdirSync(join(home, '.kube'));
  fs.writeFileSync(file, foreign);
});
afterEach(() => fs.rmSync(home, { recursive: true }));

const read = (path = file): string => fs.readFileSync(path, 'utf8');
const config = (path = file): Config => parse(read(path)) as Config;
const contextNames = (path = file): string[] => config(path).contexts.map(({ name }) => name);

/** Writes the files of a cluster that has started. */
function cluster(folder = '.nestor', { port = 6443, token = 'first', env = {} } = {}): ClusterContext {
  const directory = dataDirectory(join(home, folder));
  fs.mkdirSync(directory.root, { recursive: true });
  fs.writeFileSync(directory.clusterFile, '{}');
  const server = `https://127.0.0.1:${port}`;
  fs.writeFileSync(directory.kubeconfig, kubeconfig({ server, caPem: `CA of ${folder}`, credentials: { token } }));
  return new ClusterContext(directory, { HOME: home, NESTOR_HOME: join(home, '.nestor'), ...env });
}

it('adds a context for each cluster, and leaves the file as it was when they are removed', async () => {
  const clusters = [cluster(), cluster('.nestor/clusters/dev'), cluster('My Project')];
  await Promise.all(clusters.map((one) => one.merge(on)));
  expect(contextNames().sort()).toEqual([
    'nestor',
    'nestor-dev',
    expect.stringMatching(/^nestor-my-project-\w{6}$/),
    'prod',
  ]);
  expect(read(`${file}.nestor.bak`)).toBe(foreign);
  for (const one of clusters) expect(await one.remove()).toEqual({ files: [file], notes: [] });
  expect(read()).toBe(unselected);
  expect(fs.readdirSync(join(home, '.kube')).sort()).toEqual(['config', 'config.nestor.bak']);
});

it('renews the backup after the user has changed an entry', async () => {
  await cluster().merge(on);
  const edited = read().replace('0123', 'new');
  fs.writeFileSync(file, edited);
  await cluster('other').merge(on);
  expect(read(`${file}.nestor.bak`)).toBe(edited);
});

it('switches the context, and changes nothing, only as the options say', async () => {
  await cluster().merge({ ...on, mergeKubeconfig: false });
  expect(read()).toBe(foreign);
  expect((await cluster().merge({ ...on, switchContext: false })).context?.isCurrent).toBe(false);
  expect(config()['current-context']).toBe('prod');
  expect((await cluster().merge(on)).context).toEqual({ name: 'nestor', file, isCurrent: true });
  expect(config()['current-context']).toBe('nestor');
});

it('creates a missing file that only its owner can read', async () => {
  fs.rmSync(join(home, '.kube'), { recursive: true });
  await cluster().merge(on);
  expect(config()).toMatchObject({ apiVersion: 'v1', kind: 'Config', 'current-context': 'nestor' });
  expect(fs.statSync(file).mode & 0o777).toBe(0o600);
});

it.each([
  ['nothing', '', /^apiVersion: v1\n/],
  ['only a comment', '# mine\n', /# mine/],
  ['the empty lists of kubectl', 'clusters: null\ncontexts: []\nusers:\ncurrent-context: ""\n', /^clusters:\n- name/],
  ['JSON', JSON.stringify(parse(foreign)), /^{\n {2}"apiVersion"/],
  ['the line ends of Windows', foreign.replaceAll('\n', '\r\n'), /^([^\n]*\r\n)+$/],
])('merges into a file with %s', async (_, text, form) => {
  fs.writeFileSync(file, text);
  await cluster().merge(on);
  expect(contextNames()).toContain('nestor');
  expect(read()).toMatch(form);
});

it('keeps a symbolic link, and the mode of its target', async () => {
  const target = join(home, 'dotfile');
  fs.renameSync(file, target);
  fs.chmodSync(target, 0o640);
  fs.symlinkSync('../dotfile', file);
  await cluster().merge(on);
  expect(fs.readlinkSync(file)).toBe('../dotfile');
  expect(fs.statSync(target).mode & 0o777).toBe(0o640);
  expect(contextNames(target)).toEqual(['prod', 'nestor']);
});

it.each<[string, () => void, string]>([
  ['invalid', () => fs.appendFileSync(file, 'secret: [\n'), 'it is not valid YAML (line'],
  ['something else', () => fs.writeFileSync(file, 'kind: Pod\n'), 'it is not a kubeconfig'],
  ['of the wrong shape', () => fs.writeFileSync(file, 'users: me\n'), 'its field users is not a list'],
  ['read-only', () => fs.chmodSync(file, 0o400), 'it is read-only'],
  ['locked', () => fs.writeFileSync(`${file}.lock`, ''), 'another program has locked it'],
])('does not change a file that is %s, and says why', async (_, prepare, cause) => {
  prepare();
  const before = [read(), fs.readdirSync(join(home, '.kube'))];
  expect(await cluster().merge(on)).toEqual({ context: undefined, contextNotes: [expect.stringContaining(cause)] });
  expect([read(), fs.readdirSync(join(home, '.kube'))]).toEqual(before);
});

it('takes another name if a foreign entry has its own', async () => {
  const text = foreign.replaceAll('prod', 'nestor');
  fs.writeFileSync(file, text);
  expect((await cluster().merge({ ...on, switchContext: false })).context?.name).toMatch(/^nestor-\w{6}$/);
  await cluster().remove();
  expect(read()).toBe(text);
});

it("takes over entries that the user has copied from the cluster's kubeconfig", async () => {
  cluster();
  fs.copyFileSync(join(home, '.nestor', 'kubeconfig'), file);
  await cluster('.nestor', { port: 7000 }).merge(on);
  expect(config().clusters).toMatchObject([{ name: 'nestor', cluster: { server: 'https://127.0.0.1:7000' } }]);
});

it('keeps the name and the namespace that the user has given the context', async () => {
  await cluster().merge(on);
  fs.writeFileSync(
    file,
    read().replace('- name: nestor\n  context:\n', '- name: mine\n  context:\n    namespace: shop\n'),
  );
  await cluster().merge(on);
  expect(config()).toMatchObject({
    contexts: [{ name: 'prod' }, { name: 'mine', context: { namespace: 'shop' } }],
    'current-context': 'mine',
  });
});

it('passes on renewed credentials without switching the context', async () => {
  await cluster().merge({ ...on, switchContext: false });
  expect(await cluster('.nestor', { token: 'renewed' }).update()).toEqual([]);
  expect(config()).toMatchObject({ users: [{}, { user: { token: 'renewed' } }], 'current-context': 'prod' });
});

describe('with KUBECONFIG', () => {
  const listing = (...paths: string[]): { env: object } => ({ env: { KUBECONFIG: paths.join(delimiter) } });

  it('uses the first file that exists, or else the last', async () => {
    const [a, b] = [join(home, 'a'), join(home, 'b')];
    expect((await cluster('one', listing(a, file, b)).merge(on)).context?.file).toBe(file);
    expect((await cluster('two', listing(a, b)).merge(on)).context?.file).toBe(b);
  });

  it('updates and removes the context in a file that the variable no longer names', async () => {
    await cluster().merge(on);
    const moved = cluster('.nestor', { port: 7000, ...listing(join(home, 'other')) });
    await moved.merge(on);
    expect(config().clusters[1]?.cluster['server']).toBe('https://127.0.0.1:7000');
    await moved.remove();
    expect(read()).toBe(unselected);
  });

  it("writes neither to /dev/null nor to a cluster's own kubeconfig", async () => {
    const own = join(home, '.nestor', 'kubeconfig');
    cluster();
    const before = read(own);
    for (const folder of ['.nestor', 'other']) {
      expect(await cluster(folder, listing(own, '/dev/null')).merge(on)).toEqual({
        context: undefined,
        contextNotes: [],
      });
    }
    expect([read(own), read()]).toEqual([before, foreign]);
  });

  it('does not create the kubeconfig of a default cluster that does not exist yet', async () => {
    const own = join(home, '.nestor', 'kubeconfig');
    await cluster('.nestor/clusters/dev', listing(own)).merge(on);
    expect(fs.existsSync(own)).toBe(false);
  });
});
