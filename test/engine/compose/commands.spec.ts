import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster, resources } from 'nestor/testing';
import { NestorCluster } from '../../tools/nestor';

const project = `
services:
  web: { image: web, ports: ['8080:80', '8081:80'], x-nestor: { public: true }, depends_on: { migrate: { condition: service_completed_successfully } } }
  migrate: { image: tools, command: echo migrated, depends_on: [db] }
  db: { image: db, volumes: ['data:/data'], environment: { VERSION: '1' } }
volumes: { data: }`;

describe('nestor compose on simulated nodes', () => {
  const directory = mkdtempSync(join(tmpdir(), 'nestor-compose-'));
  const cli = new NestorCluster({ home: directory });
  let cluster: Cluster;
  let kubeconfig: string;

  /** Runs a command for the project `name` with this file. */
  const compose = async (name: string, file: string, command: string, ...args: string[]): Promise<string> => {
    writeFileSync(join(directory, 'compose.yaml'), file);
    const selection = command === 'convert' ? [] : ['--kubeconfig', kubeconfig];
    return (await cli.nestor('compose', '-p', name, '--project-directory', directory, command, ...selection, ...args))
      .stdout;
  };
  const podsIn = async (namespace: string): Promise<Record<string, string | undefined>> => {
    const { items } = await cluster.client.list(resources.pods, { namespace });
    return Object.fromEntries(items.map(({ metadata, spec }) => [spec?.containers[0]?.name ?? '', metadata?.uid]));
  };

  beforeAll(async () => {
    cluster = await Cluster.start({ nodes: 2 });
    kubeconfig = await cluster.writeKubeconfig();
  });
  afterAll(async () => {
    await cluster.stop();
    rmSync(directory, { recursive: true });
  });

  it('starts services in order, replaces only what has changed or ended, and removes what it has created', async () => {
    const withMail = project.replace('services:', 'services:\n  mail: { image: mail }');
    expect(await compose('shop', withMail, 'up')).toMatch(
      /db created[^]*migrate created[^]*migrate has completed[^]*web created/,
    );
    const before = await podsIn('shop');
    const replica = JSON.parse(await compose('shop', project, 'ps', '--format', 'json', 'web')) as object;
    expect(replica).toMatchObject({ Service: 'web', State: 'running', Publishers: [{ PublishedPort: 8080 }, {}] });
    expect(await compose('shop', project, 'logs', '--tail', '1', 'migrate')).toBe('migrate-1  | migrated\n');

    const changed = project.replace("VERSION: '1'", "VERSION: '2'");
    expect(await compose('shop', changed, 'up', '-d')).toContain('Removed service/mail');
    const after = await podsIn('shop');
    expect(after).toEqual({
      web: before['web'],
      migrate: expect.not.stringMatching(before['migrate'] ?? '') as unknown,
      db: expect.not.stringMatching(before['db'] ?? '') as unknown,
    });

    expect(await compose('shop', 'broken: [', 'down')).toContain('Kept the volumes data');
    expect(await podsIn('shop')).toEqual({});
    await compose('shop', project, 'down', '-v');
    await cluster.waitFor('namespace/shop', 'deleted');
  });

  it('shows the cause of a failure, and does not start what depends on it', async () => {
    const failing = project.replace('echo migrated', `sh -c 'echo no such table; exit 3'`).replaceAll("'808", "'708");
    await expect(compose('failing', failing, 'up')).rejects.toThrow(
      /migrate exited with code 3\nservice web was not started[^]*log: +no such table[^]*compose ps --project-name failing .*--kubeconfig \S+ --all/,
    );
    expect(Object.keys(await podsIn('failing')).sort()).toEqual(['db', 'migrate']);
  });

  it('says what an interrupted up leaves, and ends by the signal', async () => {
    writeFileSync(
      join(directory, 'compose.yaml'),
      project.replace('echo migrated', 'sleep 600').replaceAll("'808", "'608"),
    );
    const up = cli.nestor(
      'compose',
      '-p',
      'halted',
      '--project-directory',
      directory,
      'up',
      '--kubeconfig',
      kubeconfig,
    );
    up.child.stdout?.once('data', () => up.child.kill('SIGINT'));
    await expect(up).rejects.toMatchObject({
      signal: 'SIGINT',
      stderr: expect.stringContaining('no release has them'),
    });
  });

  it('stops, starts and removes single services', async () => {
    const file = `services: { a: { image: a, restart: always, volumes: [/cache] }, b: { image: b, depends_on: [a] } }`;
    const run = (command: string, ...args: string[]) => compose('single', file, command, ...args);
    await run('up');
    await run('stop');
    await expect(run('wait', 'b')).rejects.toThrow('no containers of b run');
    await run('up', '--no-deps', 'b');
    expect(await run('ps', '--services')).toBe('b\n');
    expect(await run('start', 'b')).toBe('Service a started\nService b unchanged\n');
    expect(await run('rm', '-f')).toBe('No stopped containers\n');
    expect(await run('down', '-v', 'b')).toBe('Service b removed\n');
    const claims = async () =>
      (await cluster.client.list(resources.persistentVolumeClaims, { namespace: 'single' })).items.map(
        ({ metadata }) => metadata?.uid,
      );
    const [first = ''] = await claims();
    expect(await run('up', '-V', '--dry-run', 'a')).toMatch(
      /What is deleted:\n {2}- the volume a-.*cannot be brought back/,
    );
    expect(await run('up', '--dry-run')).toContain('What is kept:\n  - all volumes');
    expect(await claims()).toEqual([first]);
    await run('up', '-V', 'a');
    expect(await claims()).toEqual([expect.not.stringMatching(first)]);
    await run('rm', '-fsv', 'a');
    expect(await podsIn('single')).toEqual({});
    expect(await claims()).toEqual([]);
  });

  it('neither changes nor deletes objects of others', async () => {
    const file = 'services: { web: { image: web } }';
    await cluster.apply([
      {
        apiVersion: 'v1',
        kind: 'Namespace',
        metadata: { name: 'taken', labels: { 'compose.nestor.dev/project': 'taken' } },
      },
      { apiVersion: 'v1', kind: 'Service', metadata: { namespace: 'taken', name: 'web' }, spec: { clusterIP: 'None' } },
    ]);
    await expect(compose('taken', file, 'up')).rejects.toThrow('service/web in the namespace taken does not belong to');
    await compose('taken', file, 'down', '-v');
    const namespace = await cluster.client.get(resources.namespaces, { namespace: '', name: 'taken' });
    expect(namespace.metadata?.deletionTimestamp).toBeUndefined();
  });

  it('runs under Pod Security and a quota, hides passwords, and changes nothing that the cluster would refuse', async () => {
    const namespace = 'limited';
    const labels = {
      'compose.nestor.dev/project': namespace,
      'pod-security.kubernetes.io/enforce': 'baseline',
      'pod-security.kubernetes.io/warn': 'restricted',
    };
    const hard = { pods: '1', 'requests.storage': '2Gi' };
    await cluster.apply([
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace, labels } },
      { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { namespace, name: 'small' }, spec: { hard } },
    ]);
    const file = (keys = '') =>
      `services: { db: { image: db, ports: ['5432:5432'], x-nestor: { public: true }, env_file: db.env, volumes: [./data:/data, ./db.env:/.env], ${keys} } }`;
    writeFileSync(join(directory, 'db.env'), 'PASSWORD=sesame');
    expect(await compose(namespace, file(), 'up')).toContain(':5432->5432/tcp');
    for (const kind of ['deployments', 'pods', 'configMaps'] as const)
      expect(JSON.stringify(await cluster.client.list<object>(resources[kind], { namespace }))).not.toContain('sesame');

    const before = await podsIn(namespace);
    await expect(compose(namespace, file('cap_add: [NET_ADMIN]'), 'up')).rejects.toThrow(
      /refuses the service db.*NET_ADMIN/,
    );
    await expect(compose(namespace, file('scale: 2'), 'up')).rejects.toThrow('the quota small allows pods=1');
    expect(await podsIn(namespace)).toEqual(before);

    // The quota is full, but the old pod frees its share.
    writeFileSync(join(directory, 'compose.yaml'), file('hostname: $PASSWORD'));
    const flags = [
      '--project-directory',
      directory,
      '--env-file',
      join(directory, 'db.env'),
      '--kubeconfig',
      kubeconfig,
    ];
    const up = (...more: string[]) => cli.nestor('compose', '-p', namespace, 'up', ...flags, ...more);
    await expect(up()).rejects.toThrow('viewers of the namespace could read the value of PASSWORD');
    const { stderr } = await up('--accept', 'visible-secret:PASSWORD');
    expect(stderr).toContain('would violate PodSecurity "restricted');
    expect(await compose(namespace, file(), 'down', '-v')).toMatch(/Kept the volumes data-.*\n$/);
  });

  describe('with several files in one project', () => {
    const db = `services: { db: { image: db, restart: always, volumes: ['data:/data', /cache], configs: [tuning] } }
configs: { tuning: { content: fast } }
volumes: { data: }`;
    const test = 'services: { test: { image: test } }\nvolumes: { data: }';
    const anonymous = expect.stringMatching(/^db-cache-/) as unknown;
    const withFile = async (name: string, file: string, text: string, ...args: string[]): Promise<string> => {
      writeFileSync(join(directory, file), text);
      const { stdout, stderr } = await cli.nestor(
        'compose',
        '-p',
        name,
        '-f',
        join(directory, file),
        ...args,
        '--kubeconfig',
        kubeconfig,
      );
      return stdout + stderr;
    };
    const namesIn = async (
      namespace: string,
      kind: 'persistentVolumeClaims' | 'configMaps' | 'networkPolicies' | 'services' = 'persistentVolumeClaims',
    ) =>
      (await cluster.client.list<{ metadata?: { name?: string } }>(resources[kind], { namespace })).items.map(
        ({ metadata }) => metadata?.name,
      );

    it('leaves the services of another file alone, and its volumes even with --remove-orphans', async () => {
      await withFile('two', 'db.yaml', db, 'up');
      const before = await podsIn('two');
      expect(await withFile('two', 'test.yaml', test, 'up')).toContain('kept the services db of other files');
      expect(await withFile('two', 'test.yaml', test, 'down', '-v')).toMatch(
        /^Service test removed\nKept the services db .*\nKept the volumes data, db-cache-.*\n$/,
      );
      expect(await podsIn('two')).toEqual(before);
      expect(await namesIn('two', 'services')).toEqual(['db']);
      expect(await namesIn('two', 'configMaps')).toContain('tuning');
      expect(await namesIn('two', 'networkPolicies')).toEqual(['network-default']);

      const sharing = test.replace('image: test', "image: test, volumes: ['data:/data']");
      expect(await withFile('two', 'test.yaml', sharing, 'down', '-v')).toContain(
        'Kept the volume data, which deployment/db still uses',
      );
      await withFile('two', 'test.yaml', test, 'down', '-v', '--remove-orphans');
      expect(await podsIn('two')).toEqual({});
      expect(await namesIn('two')).toEqual(['data', anonymous]);
      expect(await withFile('two', 'db.yaml', db, 'down', '-v')).toMatch(
        /^Volume data removed\nVolume db-cache-.* removed\nNamespace two removed\n$/,
      );
    });

    it.each([
      [
        'of an inactive profile',
        'profile',
        db.replace('db: { image: db', 'test: { image: test }, db: { image: db, profiles: [debug]'),
        ['data', anonymous],
      ],
      ['of a removed service', 'removed', test, ['data', anonymous]],
      ['that are no longer mounted', 'unmounted', db.replace("'data:/data', /cache", ''), ['data', anonymous]],
      ['that have become external', 'external', db.replace('{ data: }', '{ data: { external: true } }'), ['data']],
    ])('keeps volumes %s at down -v', async (_, name, changed, kept) => {
      await withFile(name, 'db.yaml', db, 'up');
      const flags = name === 'unmounted' ? ['--accept', 'unmount:data'] : [];
      if (flags.length > 0) await expect(withFile(name, 'db.yaml', changed, 'up')).rejects.toThrow(flags.join(' '));
      await withFile(name, 'db.yaml', changed, 'up', ...flags);
      await withFile(name, 'db.yaml', changed, 'down', '-v');
      expect(await namesIn(name)).toEqual(kept);
    });

    it('finds a volume by its name after its key has changed', async () => {
      await withFile('key', 'db.yaml', db, 'up');
      const renamed = db.replace("'data:", "'rows:").replace('{ data: }', '{ rows: { name: key_data } }');
      expect(await withFile('key', 'db.yaml', renamed, 'up')).toContain('Service db unchanged');
    });

    it('stops the services of a broken file, but deletes no volumes', async () => {
      await withFile('broken', 'db.yaml', db, 'up');
      await expect(withFile('broken', 'db.yaml', 'a: [', 'down', '-v')).rejects.toThrow('invalid YAML');
      expect(await withFile('broken', 'test.yaml', 'a: [', 'down')).toContain('Kept the services db');
      expect(await withFile('broken', 'db.yaml', 'a: [', 'down')).toContain('Service db removed');
      expect(await namesIn('broken')).toEqual(['data', anonymous]);
    });
  });

  it('prints manifests that run without up', async () => {
    await cluster.apply(
      await compose('printed', project.replace(", '8081:80'", '').replace('8080', '9090'), 'convert'),
    );
    await cluster.waitFor('deployment/web', 'Available', { namespace: 'printed', timeoutMs: 60_000 });
    await cluster.waitFor('job/migrate', 'Complete', { namespace: 'printed', timeoutMs: 60_000 });
  });
});
