import { decodeHookSteps } from '#pods';
import { loadProject } from '../load/load-project';
import { convert, web, withFiles } from '../project.fixture';
import { volumeGroupOf } from './claims';

const podOf = (files: Parameters<typeof convert>[0]) => convert(files).services[0]!.workload.spec!.template;

describe('pre_start', () => {
  it("inherits the service's container, and merges its own keys in", () => {
    const file = web(
      'entrypoint: [/init]',
      'user: "1000"',
      'cap_drop: [ALL]',
      'mem_limit: 1g',
      'environment: { A: service, B: service }',
      'healthcheck: { test: check }',
      'post_start: [{ command: warm }]',
      'pre_start: [{ command: migrate, cap_add: [CHOWN], environment: { B: hook }, env_file: hook.env }]',
    );
    const [hook] = podOf({ 'compose.yaml': file, 'hook.env': 'A=file\nC=file' }).spec!.initContainers!;
    expect(hook).toMatchObject({
      command: ['/init'],
      args: ['migrate'],
      resources: { limits: { memory: '1Gi' } },
      securityContext: { runAsUser: 1000, capabilities: { add: ['CHOWN'], drop: ['ALL'] } },
    });
    expect(hook?.env?.map(({ name, value }) => `${name}=${value}`)).toEqual(['A=service', 'B=hook', 'C=file']);
    expect([hook?.readinessProbe, hook?.lifecycle]).toEqual([undefined, undefined]);
  });

  it('keeps its service on the node of a volume that only the hook shares with another service', () => {
    const services = { a: { image: 'a', pre_start: [{ volumes: ['d:/d'] }] }, b: { image: 'b', volumes: ['d:/d'] } };
    const project = withFiles(
      { 'compose.yaml': JSON.stringify({ name: 'shop', services, volumes: { d: {} } }) },
      (cwd) => loadProject({ cwd, env: {}, note: () => undefined }),
    );
    expect(volumeGroupOf(project, 'b').toSorted()).toEqual(['a', 'b']);
  });

  it('drops what has the tag !reset', () => {
    const { spec } = podOf(web('entrypoint: [/init]', 'pre_start:', '  - command: a', '    entrypoint: !reset null'));
    expect(spec?.initContainers?.[0]?.command).toBeUndefined();
  });

  it('mounts a volume writable that the service only reads, and a secret that the service lacks', () => {
    const lines = ['volumes: ["d:/d:ro"]', 'pre_start: [{ volumes: ["d:/d"], secrets: [admin] }]'];
    const { spec } = podOf(`${web(...lines)}volumes: { d: {} }\nsecrets: { admin: { external: true } }`);
    expect(spec?.containers[0]?.volumeMounts).toEqual([{ name: 'd', mountPath: '/d', readOnly: true }]);
    expect(spec?.initContainers?.[0]?.volumeMounts).toMatchObject([{ name: 'd' }, { mountPath: '/run/secrets/admin' }]);
    expect(spec?.initContainers?.[0]?.volumeMounts?.[0]).not.toHaveProperty('readOnly');
    expect(spec?.volumes).toHaveLength(2);
  });

  it('runs as a user that the image resolves', () => {
    const { metadata, spec } = podOf(web('user: "1000"', 'pre_start: [{ user: postgres }]'));
    expect(metadata?.annotations).toMatchObject({ 'user.nestor.dev/pre-start-1': 'postgres' });
    expect(spec?.initContainers?.[0]?.securityContext).toBeUndefined();
  });

  it.each([
    ['[{ networks: [default] }]', 'services.web.pre_start.networks is not supported'],
    ['[{ volumes: ["absent:/a"] }]', 'absent is not defined'],
    ['[{ per_replica: true }, {}]', 'put those with per_replica last'],
  ])('refuses %s', (hooks, message) => expect(() => convert(web(`pre_start: ${hooks}`))).toThrow(message));
});

describe('post_start and pre_stop', () => {
  it('keeps a single command of the same user portable', () => {
    const { spec } = podOf(web('user: "1000"', 'pre_stop: [{ command: drain, user: "1000" }]'));
    expect(spec?.containers[0]?.lifecycle).toEqual({ preStop: { exec: { command: ['drain'] } } });
  });

  it('has a step for each hook, with its user, directory and variables', () => {
    const hooks = '[{ command: a, user: root }, { command: b, working_dir: /w, environment: { X: "1" } }]';
    const { metadata, spec } = podOf(web('user: "1000"', `post_start: ${hooks}`));
    expect(decodeHookSteps(spec?.containers[0]?.lifecycle?.postStart?.exec?.command ?? [])).toEqual([
      { command: ['a'], user: '0' },
      { command: ['sh', '-c', 'cd "$0" && exec "$@"', '/w', 'env', 'X=1', 'b'] },
    ]);
    expect(metadata?.annotations).toMatchObject({ 'user.nestor.dev/web': '1000' });
    expect(spec?.containers[0]?.securityContext).not.toHaveProperty('runAsUser');
  });
});
