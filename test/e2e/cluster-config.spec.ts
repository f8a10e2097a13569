import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { NestorCluster } from '../tools/nestor';

const scratch = mkdtempSync(join(tmpdir(), 'nestor-config-'));
const home = join(scratch, 'home');
const cluster = new NestorCluster({ home });
const description = `# Our test cluster
runtime: fake
port: 0
serviceCidr: 10.50.0.0/24
components:
  node-agent: {NODE_NAME: box}
  gateway:
    NODE_PORT_RANGE: 31000-31000
`;

afterAll(async () => {
  if (existsSync(home)) await cluster.purge();
  rmSync(scratch, { recursive: true });
});

test('an invalid file is refused with its line, and creates nothing', async () => {
  const file = join(scratch, 'typo.yaml');
  writeFileSync(file, 'runtime: fake\nnode: 2\n');
  await expect(cluster.nestor('up', '--detach', '--config', file)).rejects.toThrow(
    `${file}:2: unknown key node; did you mean nodes?`,
  );
  expect(existsSync(home)).toBe(false);
});

test('a plain up brings back the cluster that a file, a variable and a flag described', async () => {
  const created = execFileSync(
    process.execPath,
    [join(__dirname, '../../bin/nestor'), 'up', '--detach', '--config', '-', '--nodes', '2'],
    {
      input: description,
      env: { ...process.env, NESTOR_HOME: home, NODE_CIDR_MASK_SIZE: '26' },
    },
  );
  expect(String(created)).toContain('nodes: 1 → 2 (--nodes)');
  await cluster.nestor('down');
  expect((await cluster.nestor('up', '--detach')).stdout).not.toContain('Changed');
  const saved = readFileSync(join(home, 'cluster.yaml'), 'utf8');
  expect(saved).toContain('# Our test cluster');
  expect(await cluster.kubectl('get', 'nodes', '-o', 'jsonpath={.items[*].metadata.name}')).toBe('box box-1');
  await cluster.kubectl('wait', 'nodes', '--all', '--for=jsonpath={.spec.podCIDR}');
  expect(await cluster.kubectl('get', 'node', 'box', '-o', 'jsonpath={.spec.podCIDR}')).toMatch(/\/26$/);
  const service = [
    'create',
    'service',
    'nodeport',
    'web',
    '--tcp=80',
    '-o',
    'jsonpath={.spec.clusterIP} {.spec.ports[0].nodePort}',
  ];
  expect(await cluster.kubectl(...service)).toMatch(/^10\.50\.0\.\d+ 31000$/);

  const { stdout } = await cluster.nestor('config', '--port', '1');
  expect(stdout).toMatch(/^runtime +\S+cluster\.yaml:3 +fake$/m);
  expect(stdout).toMatch(/^port +--port +1$/m);
  expect(stdout).toMatch(/^components\.gateway\.EVENT_TTL +default +1h$/m);

  expect((await cluster.nestor('up', '--nodes', '5')).stdout).toMatch(
    /changes are ignored.*\n +nodes: 2 → 5 \(--nodes\)/,
  );
  await cluster.nestor('down');
  await expect(cluster.nestor('up', '--detach', '--feature-gates', 'Unheard=true')).rejects.toThrow(
    /unrecognized feature gate.*\n +see --feature-gates/,
  );
  expect(readFileSync(join(home, 'cluster.yaml'), 'utf8')).toBe(saved);
  await cluster.purge();
  expect(existsSync(home)).toBe(false);
});
