import { type Pod, resources } from '#api';
import { type Release, releases } from '#compose/releases';
import { type Stored } from '#machinery';
import { restart, start, stop } from '../control/lifecycle';
import { Shop } from '../engine.fixture';
import { ShopOnServers } from '../servers.fixture';
import { listReplicas } from '../state/replica-list';
import { findProject } from '../state/session';
import { type UpRequest } from '../up/up-flags';
import { continueRelease } from './continue-release';

const HOOK = 'shop/api-pre-start';

/** The hook `slow` runs until a test ends it, and `fail` fails. */
function project(version: number, command?: string, keys: object = {}) {
  const api = { image: `api:${version}`, restart: 'always', pre_start: command && [{ command }], depends_on: ['db'] };
  return { services: { db: { image: 'db:1', restart: 'always' }, api: { ...api, ...keys } } };
}
const startsFirst = { deploy: { update_config: { order: 'start-first' } } };

let shop: Shop;

function open(given: Shop): void {
  shop = given;
  const { client } = shop.api;
  const create = client.create.bind(client);
  jest.spyOn(client, 'create').mockImplementation(async (resource, object, options) => {
    const created = await create(resource, object, options);
    const isHook = object.metadata?.name === 'api-pre-start';
    const [command] = (isHook && (object as Pod).spec?.containers[0]?.args) || [];
    if (command === 'slow') setHook('Running', { running: {} });
    if (command === 'fail') setHook('Failed', { terminated: { exitCode: 7 } });
    return created;
  });
}

function setHook(phase: string, state: object): void {
  const status = { phase, containerStatuses: [{ name: 'pre-start-1', state }] };
  shop.api.edit(resources.pods, HOOK, (pod) => Object.assign(pod, { status }));
}

const up = (file: { services: object }, flags: Partial<UpRequest> = {}) => shop.up(file, { waitTimeout: 10, ...flags });
const hookPhase = () => shop.api.get(resources.pods, HOOK)?.status?.phase;

function deployed(name = 'api') {
  const { replicas, template } = shop.api.get(resources.deployments, `shop/${name}`)!.spec!;
  return [template.spec!.containers[0]!.image, replicas];
}

describe('on a laptop', () => {
  beforeEach(async () => {
    open(new Shop());
    shop.useLocalImages([]);
    await up(project(1));
  });

  describe('after a failed hook', () => {
    beforeEach(() => expect(up(project(2, 'fail'))).rejects.toThrow('exited with code 7'));

    it('lists the stopped service and its hook', async () => {
      expect(await listReplicas(shop.session(), [], { withOneOffs: true })).toMatchObject([
        { Name: 'api', State: 'exited' },
        { Service: 'db', State: 'running' },
        { Name: 'api-pre-start', Service: 'api', ExitCode: 7 },
      ]);
    });

    it('starts the earlier version with start', async () => {
      await start(shop.session(), [], {});
      expect([deployed(), hookPhase()]).toEqual([['api:1', 1], undefined]);
    });

    it.each([
      ['corrected', project(2, 'seed'), 'api:2'],
      ['removed', project(1), 'api:1'],
    ])('runs the service once the hook is %s', async (_, file, image) => {
      await up(file);
      expect([deployed(), hookPhase()]).toEqual([[image, 1], undefined]);
    });

    it('removes the pod of the hook with its service', async () => {
      await up({ services: { db: project(1).services.db } });
      expect(hookPhase()).toBeUndefined();
    });
  });

  it('fails to start a service that has never got past its hook', async () => {
    await shop.down(project(1));
    await expect(up(project(1, 'fail'))).rejects.toThrow('exited with code 7');
    await expect(start(shop.open(project(1, 'fail'), {}, findProject), [], {})).rejects.toThrow(
      'api has no container to start',
    );
  });

  it('keeps the Deployment of a service whose hook succeeds', async () => {
    const read = () => shop.api.get(resources.deployments, 'shop/api')?.metadata?.uid;
    const uid = read();
    await up(project(2, 'seed'));
    expect([read(), deployed()]).toEqual([uid, ['api:2', 1]]);
  });

  describe('while a hook outlasts its command', () => {
    beforeEach(() => expect(up(project(2, 'slow'))).rejects.toThrow('is not ready after'));

    it.each([
      ['up without the hook', () => up(project(1))],
      ['start', () => start(shop.session(), [], {})],
      ['restart', () => restart(shop.session(), ['api'], { deps: true })],
    ])('starts no replica with %s', async (_, command) => {
      await expect(command()).rejects.toThrow(/pre_start of api .*is still running/);
      expect([deployed(), hookPhase()]).toEqual([['api:1', 0], 'Running']);
    });

    it('ends it with stop', async () => {
      // The cluster in memory has no controller that would confirm the pause.
      shop.api.edit(resources.deployments, 'shop/api', ({ status, metadata }) =>
        Object.assign(status!, { observedGeneration: metadata!.generation! + 1 }),
      );
      await stop(shop.session(), ['api'], {});
      expect(hookPhase()).toBeUndefined();
    });

    it('ends it with down, before its dependencies', async () => {
      const deletions = jest.spyOn(shop.api.client, 'delete');
      await shop.down(project(2, 'slow'));
      expect(deletions.mock.calls[0]?.[1].name).toBe('api-pre-start');
    });
  });
});

describe('on servers', () => {
  beforeEach(() => open(new ShopOnServers()));

  /** Calls `act` once, when a release begins to wait before its return. */
  function whenReturnWaits(act: () => void): void {
    const edit = shop.api.edit.bind(shop.api);
    const spy = jest.spyOn(shop.api, 'edit').mockImplementation((...call) => {
      const edited = edit(...call);
      if (!shop.api.list(releases).some(({ status }) => status?.message?.includes('before the return'))) return edited;
      spy.mockRestore();
      act();
      return edited;
    });
  }

  it('leaves no pod of a failed hook once the earlier version serves again', async () => {
    await up(project(1));
    await expect(up(project(2, 'fail'))).rejects.toThrow('Release 1 serves now');
    expect([deployed(), hookPhase()]).toEqual([['api:1', 1], undefined]);
  });

  it('returns to a single replica only when the hook has ended', async () => {
    await up(project(1));
    let meanwhile: unknown;
    whenReturnWaits(() => {
      meanwhile = deployed();
      setHook('Succeeded', { terminated: { exitCode: 0 } });
    });
    await expect(up(project(2, 'slow'))).rejects.toThrow('Release 1 serves now');
    expect([meanwhile, deployed()]).toEqual([
      ['api:1', 0],
      ['api:1', 1],
    ]);
  });

  it('does not return if that would restart a dependency of a hook that does not end', async () => {
    await up(project(1, undefined, startsFirst));
    const { api, db } = project(2, 'slow', startsFirst).services;
    await expect(up({ services: { api, db: { ...db, environment: { TZ: 'UTC' } } } })).rejects.toThrow(
      'pre_start of api is still running after another 10m',
    );
  });

  it('does not return if that would restart the database of a Job that still migrates', async () => {
    const { db } = project(1).services;
    const api = {
      image: 'api:1',
      restart: 'always',
      depends_on: { migrate: { condition: 'service_completed_successfully' } },
    };
    const file = (TZ: string) => ({
      services: {
        db: { ...db, environment: { TZ } },
        api,
        migrate: { image: 'migrate:1', environment: { TZ }, depends_on: ['db'] },
      },
    });
    await up(file('UTC'));
    shop.runningJobs = ['migrate'];
    const replaced = await shop.replacedBy(() =>
      expect(up(file('CET'))).rejects.toThrow('migrate is still running after another 10m'),
    );
    expect(replaced).toEqual(['db']);
  });

  describe('after a release that has left its hook running', () => {
    beforeEach(async () => {
      await up(project(1, undefined, startsFirst));
      await expect(up(project(2, 'slow', startsFirst))).rejects.toThrow('The hook pre_start of api still runs');
    });

    it('changes nothing while the hook runs', async () => {
      await expect(up(project(3, undefined, startsFirst))).rejects.toThrow(
        'pre_start of api of an earlier release is still running',
      );
      expect([deployed(), hookPhase()]).toEqual([['api:1', 1], 'Running']);
    });

    it('does not replace what the hook depends on', async () => {
      const { api, db } = project(1, undefined, startsFirst).services;
      const file = { services: { api, db: { ...db, environment: { TZ: 'UTC' } } } };
      await expect(up(file, { named: ['db'] })).rejects.toThrow('is still running');
    });

    it('stops the hook with --replace', async () => {
      await up(project(3, undefined, startsFirst), { replace: true });
      expect([deployed(), hookPhase()]).toEqual([['api:3', 1], undefined]);
      expect(shop.lines).toContain('Hook pre_start of api stopped');
    });
  });

  it('stops the hook of a cancelled release before the earlier version starts', async () => {
    await up(project(1));
    await expect(up(project(2, 'slow'), { rollback: false })).rejects.toThrow('is not ready after');
    // The Release as it was while the hook ran, with the request of `cancel`.
    const ended = shop.api.list(releases).at(-1) as Stored<Release>;
    const status = { ...ended.status, phase: 'Running' as const, finishedAt: undefined };
    const { client, clock } = shop.session().objects;
    const writeStatus = async (change: object) => void Object.assign(status, change);
    const release = { ...ended, spec: { ...ended.spec, cancel: 'return' as const }, status };
    await continueRelease(release, { client, clock, signal: new AbortController().signal, writeStatus });
    expect([status.phase, deployed(), hookPhase()]).toEqual(['Cancelled', ['api:1', 1], undefined]);
  });
});
