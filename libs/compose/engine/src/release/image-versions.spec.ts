import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type PodTemplateSpec, resources } from '#api';
import { loadProject } from '#compose';
import { objectNameOf, pinAnnotation, readPins, uploadedImages } from '#images/pins';
import { type DeepReadonly, forbidden } from '#machinery';
import { createOneOffPod } from '../attach/one-off';
import { ServiceStarter } from '../control/start-services';
import { startWorkload, stopWorkload } from '../control/workload-control';
import { Shop } from '../engine.fixture';
import { listRecords } from '../state/records';
import { buildImages, publishUploads } from '../up/build-images';
import { rollback } from './rollback';
import { startProject } from './up';
import { type UpRequest } from '../up/up-flags';

jest.mock('../up/build-images');

const app = 'docker.io/library/app:latest';
const idOf = (version: string): string => `sha256:${version.repeat(64)}`;
const built = { image: 'app', build: '.' };
const services = {
  migrate: built,
  web: { ...built, restart: 'always', depends_on: { migrate: { condition: 'service_completed_successfully' } } },
  worker: { image: 'app', restart: 'always' },
};

let shop: Shop;

/** The next build has this version, a hexadecimal digit. */
function build(version: string): void {
  jest.mocked(buildImages).mockImplementation(async (given) => ({
    imageIds: new Map(given.map(({ name }) => [name, idOf(version)])),
    pins: new Map([[app, idOf(version)]]),
  }));
}

function up(version: string, flags: Partial<UpRequest> & { projectDirectory?: string } = {}, changed: object = {}) {
  build(version);
  return shop.up({ name: 'shop', services: { ...services, ...changed }, volumes: { data: {} } }, flags);
}

const versionOf = (pod: DeepReadonly<PodTemplateSpec> | undefined) => readPins(pod).get(app)?.at(-1);
const job = () => shop.api.get(resources.jobs, 'shop/migrate')!;
const deployment = (name: string) => shop.api.get(resources.deployments, `shop/${name}`)!;
/** Of migrate, web and worker. */
const versions = () => [job(), deployment('web'), deployment('worker')].map(({ spec }) => versionOf(spec?.template));
const holds = () =>
  shop.api.list(resources.configMaps).filter(({ metadata }) => metadata?.name?.includes('.versions-'));

/** What admission does at a restart after somebody else's upload. */
function moveWeb(version: string): void {
  shop.api.edit(resources.deployments, 'shop/web', ({ spec }) => {
    spec!.template.metadata!.annotations![pinAnnotation] = `${app}=${idOf(version)} generation=2`;
  });
}

function addUpload(image: string, ...all: string[]): Promise<unknown> {
  const spec = { image, versions: all.map((version) => ({ id: idOf(version) }) as never) };
  return shop.api.client.create(uploadedImages, { metadata: { namespace: 'shop', name: objectNameOf(image) }, spec });
}

/** Calls `action` when the next command has planned, and has yet to write its workloads. */
function beforeStart(action: () => unknown): void {
  const spy = jest.spyOn(ServiceStarter.prototype, 'run').mockImplementation(async function (this: ServiceStarter) {
    spy.mockRestore();
    await action();
    return this.run();
  });
}

/** As version 0.3.0 has left it: the Job has no pins, and admission has pinned its running pod. */
function leaveUnpinnedJob(version: string): void {
  shop.api.edit(resources.jobs, 'shop/migrate', (one) => {
    delete one.spec!.template.metadata!.annotations![pinAnnotation];
    delete one.status;
  });
  shop.api.edit(resources.pods, 'shop/migrate-0', (pod) => {
    pod.metadata!.annotations![pinAnnotation] = `${app}=${idOf(version)}`;
    Object.assign(pod, { status: { phase: 'Running', containerStatuses: [{ state: { running: {} } }] } });
  });
}

beforeEach(async () => {
  shop = new Shop();
  await up('a');
});

describe('up', () => {
  it('pins every workload that uses a built image, and records the version', async () => {
    expect(versions()).toEqual(['a', 'a', 'a']);
    expect(await shop.replacedBy(() => up('b'))).toEqual(['web', 'worker']);
    expect(versions()).toEqual(['b', 'b', 'b']);
    expect((await listRecords(shop.session().objects)).at(-1)?.images.match(/\(b{12}\)/g)).toHaveLength(3);
  });

  it('pins the pod that fills a new volume', async () => {
    shop.api.takeWrites();
    await up('b', {}, { db: { ...built, restart: 'always', volumes: ['data:/data'] } });
    const pods = shop.api.takeWriteDetails().filter(({ verb, resource }) => verb === 'create' && resource === 'pods');
    expect(pods.map(({ body }) => versionOf(body as PodTemplateSpec))).toEqual(['b']);
  });

  it("pins a pod's other images to their latest uploads, as admission would", async () => {
    const assets = 'docker.io/library/assets:latest';
    await addUpload(assets, 'c', 'd');
    await up('b', {}, { web: { ...services.web, volumes: [{ type: 'image', source: 'assets', target: '/assets' }] } });
    expect(Object.fromEntries(readPins(deployment('web').spec?.template))).toEqual({
      [app]: idOf('b'),
      [assets]: idOf('c'),
    });
  });

  it('replaces only a service that runs another version than the unchanged build', async () => {
    expect(await shop.replacedBy(() => up('a'))).toEqual([]);
    moveWeb('b');
    expect(await shop.replacedBy(() => up('a'))).toEqual(['web']);
    expect(versions()).toEqual(['a', 'a', 'a']);
  });

  it('replaces a service that got another version after the planning', async () => {
    beforeStart(() => moveWeb('b'));
    await up('a');
    expect(versions()).toEqual(['a', 'a', 'a']);
  });

  it('fails if a service gets another version while it waits', async () => {
    jest.spyOn(ServiceStarter.prototype, 'run').mockImplementationOnce(async () => moveWeb('b'));
    await expect(up('a')).rejects.toThrow('another command has changed web meanwhile');
  });

  it.each([
    ['keeps its pod with the built version', 'a', 'Orphan'],
    ['replaces its pod with another version', 'b', 'Foreground'],
  ])('pins a running Job of version 0.3.0, and %s', async (_, version, propagationPolicy) => {
    leaveUnpinnedJob(version);
    const remove = jest.spyOn(shop.api.client, 'delete');
    await up('a');
    expect(remove.mock.calls.filter(([{ kind }]) => kind === 'Job')).toMatchObject([
      [{ kind: 'Job' }, { name: 'migrate' }, { propagationPolicy }],
    ]);
    expect(versions()).toEqual(['a', 'a', 'a']);
  });

  it('leaves a pinned Job that still runs', async () => {
    const { template } = job().spec!;
    leaveUnpinnedJob('a');
    shop.api.edit(resources.jobs, 'shop/migrate', ({ spec }) => void Object.assign(spec!, { template }));
    shop.api.takeWrites();
    await up('a');
    // A release reserves its record before it knows that nothing changes.
    expect(shop.api.takeWrites().filter((write) => !write.includes('shop.release-'))).toEqual([]);
  });

  it('runs a Job with the latest upload if it builds nothing', async () => {
    await up('b', { build: false });
    expect(versions()).toEqual([undefined, 'a', 'a']);
  });

  it('keeps the versions at a restart by watch', async () => {
    await up('b', { build: false, keepsImages: true, forceRecreate: true });
    expect(versions()).toEqual(['a', 'a', 'a']);
  });
});

describe('a new version whose service has to wait', () => {
  it('is in use until up ends', async () => {
    let held: unknown;
    beforeStart(() => (held = holds().map(versionOf)));
    await up('b');
    expect([held, holds()]).toEqual([['b'], []]);
  });

  it('is deployed with a warning if the ConfigMap is refused', async () => {
    shop.api.failNext('create', resources.configMaps, forbidden({ group: '', resource: 'configmaps' }, 'a', 'quota'));
    await up('b');
    expect(shop.lines).toContainEqual(expect.stringMatching(/^Note: the servers may remove the new images.*quota/));
    expect(versions()).toEqual(['b', 'b', 'b']);
  });

  it('is freed after an interruption: by an up a day later, or by down', async () => {
    const leave = (name: string) =>
      shop.api.client.create(resources.configMaps, {
        metadata: { namespace: 'shop', name, labels: { 'compose.nestor.dev/versions-of': 'shop' } },
      });
    await leave('shop.versions-old');
    await shop.api.clock.advance(25 * 3_600_000);
    await leave('shop.versions-new');
    await up('b');
    expect(holds().map(({ metadata }) => metadata?.name)).toEqual(['shop.versions-new']);
    await shop.down({ services });
    expect(holds()).toEqual([]);
  });
});

describe('run', () => {
  /** Resolves with the version of the one-off pod. */
  async function run(name: string, flags: Partial<UpRequest> = {}): Promise<string | undefined> {
    build('b');
    const tool = { image: 'app', depends_on: ['web'] };
    // As `run` does, which turns the service into one that runs once.
    const oneOff = { ...{ ...services, tool }[name], restart: 'no' };
    const session = shop.open({ services: { ...services, tool, [name]: oneOff } }, {}, (source) => {
      const project = loadProject(source, [name]);
      return { name: project.name, files: project.files, project };
    });
    const started = await startProject(session, session.project!, {
      waitTimeout: 60,
      named: [name],
      oneOff: name,
      ...flags,
    });
    const service = started.services.find((one) => one.name === name)!;
    return versionOf(await createOneOffPod(service, started.pins, session.objects, false));
  }

  it.each(['web', 'tool'])('gives %s its own build with --build, and changes no service', async (name) => {
    expect(await shop.replacedBy(async () => expect(await run(name, { build: true })).toBe('b'))).toEqual([]);
    expect(versions()).toEqual(['a', 'a', 'a']);
    expect(jest.mocked(buildImages).mock.lastCall?.[1].keepsLatest).toBe(true);
  });

  it.each(['migrate', 'web', 'tool'])('gives %s the deployed version without --build', async (name) => {
    expect(await run(name)).toBe('a');
  });

  it.each(['migrate', 'web', 'tool'])(
    'does not give %s the version of a release that was rolled back',
    async (name) => {
      await addUpload(app, 'c', 'a');
      const broken = { image: 'missing', restart: 'always' };
      await expect(up('c', {}, { broken })).rejects.toThrow('Release 1 serves now');
      expect(versions()).toEqual(['c', 'a', 'a']);
      expect(await run(name, { deps: false })).toBe('a');
    },
  );

  it('leaves a dependency that was deployed during its build', async () => {
    await shop.down({ services });
    beforeStart(() => up('a'));
    await run('tool', { build: true });
    expect(versions()).toEqual(['a', 'a', 'a']);
  });
});

describe('rollback', () => {
  const back = () => rollback(shop.session(), { waitTimeout: 60 });
  beforeEach(async () => {
    await up('b');
    await addUpload(app, 'b', 'a');
  });

  it('returns all workloads to the versions of the release, which up --no-build keeps and up leaves', async () => {
    await back();
    await up('b', { build: false });
    expect(versions()).toEqual(['a', 'a', 'a']);
    await expect(up('b')).rejects.toThrow('would bring back its image in migrate, web, worker');
    await up('b', { accept: ['undo-rollback:3'] });
    expect(versions()).toEqual(['b', 'b', 'b']);
  });

  it('is not undone by another build of the same commit', async () => {
    const projectDirectory = mkdtempSync(join(tmpdir(), 'clone-'));
    const git = (...words: string[]) =>
      execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.com', ...words], {
        cwd: projectDirectory,
        stdio: 'pipe',
      });
    git('init');
    git('commit', '--allow-empty', '--message', 'Break it');
    await up('c', { projectDirectory });
    await back();
    await expect(up('d', { projectDirectory })).rejects.toThrow('--accept undo-rollback:4');
    git('commit', '--allow-empty', '--message', 'Repair it');
    await up('d', { projectDirectory });
    rmSync(projectDirectory, { recursive: true });
    expect(versions()).toEqual(['d', 'd', 'd']);
  });

  it('leaves the latest upload alone if the next up is refused', async () => {
    await back();
    jest.mocked(publishUploads).mockClear();
    await expect(up('b')).rejects.toThrow('--accept undo-rollback:3');
    expect(jest.mocked(buildImages).mock.lastCall?.[1].keepsLatest).toBe(true);
    expect(publishUploads).not.toHaveBeenCalled();
    await up('c');
    expect(jest.mocked(publishUploads).mock.lastCall?.[1]).toEqual(new Map([[app, idOf('c')]]));
  });

  it.each([
    ['at once', () => Promise.resolve()],
    ['after a release of another service', () => up('b', { named: ['worker'], deps: false, forceRecreate: true })],
  ])('with kubectl is not undone %s', async (_, meanwhile) => {
    moveWeb('a');
    await meanwhile();
    await expect(up('b')).rejects.toThrow('--accept undo-rollback:web.2');
    await up('b', { accept: ['undo-rollback:web.2'] });
    expect(versions()).toEqual(['b', 'b', 'b']);
  });

  it('fails if a service gets another version while it waits', async () => {
    const { run } = ServiceStarter.prototype;
    jest.spyOn(ServiceStarter.prototype, 'run').mockImplementationOnce(async function (this: ServiceStarter) {
      await run.call(this);
      moveWeb('c');
    });
    await expect(back()).rejects.toThrow('another command has changed web meanwhile');
  });
});

it('repeats the pins of a DaemonSet in a new annotation at stop and start, so that admission keeps them', async () => {
  const { objects } = shop.session();
  const template = { metadata: { annotations: { [pinAnnotation]: `${app}=${idOf('a')}` } }, spec: { containers: [] } };
  const selector = { matchLabels: { app: 'agent' } };
  await shop.api.client.create(resources.daemonSets, {
    metadata: { namespace: 'shop', name: 'agent' },
    spec: { selector, template },
  });
  const read = () => shop.api.get(resources.daemonSets, 'shop/agent')!;
  const templates = [read().spec?.template];
  await stopWorkload(objects, { ...read(), kind: 'DaemonSet' }, {});
  templates.push(read().spec?.template);
  await startWorkload(objects, { ...read(), kind: 'DaemonSet' });
  templates.push(read().spec?.template);
  expect(templates.map(versionOf)).toEqual(['a', 'a', 'a']);
  expect(new Set(templates.map((one) => one?.metadata?.annotations?.[pinAnnotation])).size).toBe(3);
});
