import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { resources } from '#api';
import { loadProject } from '#compose';
import { RisksNotAcceptedError } from '#plans';
import { takeSnapshot } from '../control/snapshot';
import { Shop } from '../engine.fixture';
import { listSecretValues } from '../state/variables';
import { prepareUp } from '../up/prepare-up';
import { refuseNewRisks } from './release-risks';
import { rollback, type RollbackOptions } from './rollback';
import { previewUp, startProject } from './up';

const server = (image: string, keys = {}) => ({ image, restart: 'always', ...keys });
const file = (services: object, others = {}) => ({ name: 'shop', services, ...others });

let shop: Shop;
beforeEach(() => {
  shop = new Shop();
});
const imageOf = (name: string) =>
  shop.api.get(resources.deployments, `shop/${name}`)?.spec?.template.spec?.containers[0]?.image;
const open = (content: object, env = {}) =>
  shop.open(content, { env }, (source) => {
    const project = loadProject(source);
    return { name: project.name, files: project.files, project };
  });

/** The names of the risks for which the command is refused. A refused command must have written nothing. */
async function findRefusals(command: () => Promise<unknown>): Promise<string[]> {
  const readAll = () =>
    [resources.deployments, resources.secrets, resources.configMaps].map((one) => shop.api.list(one));
  const before = readAll();
  try {
    await command();
    return [];
  } catch (error) {
    if (!(error instanceof RisksNotAcceptedError)) throw error;
    expect(readAll()).toEqual(before);
    return error.risks.map(({ name }) => name);
  }
}

describe('clones of one repository', () => {
  let root: string;
  let seconds: number;
  const git = (clone: string, ...words: string[]): string => {
    const env = { ...process.env, GIT_COMMITTER_DATE: `${seconds++} +0000` };
    const identity = ['-c', 'user.name=test', '-c', 'user.email=test@example.com'];
    return execFileSync('git', [...identity, '-C', join(root, clone), ...words], { env, stdio: 'pipe' }).toString();
  };
  const commit = (clone: string, subject: string, ...flags: string[]): string => {
    git(clone, 'commit', '--allow-empty', '--message', subject, ...flags);
    return git(clone, 'rev-parse', '--short=7', 'HEAD').trim();
  };
  const clone = (name: string, ...flags: string[]) => git('.', 'clone', ...flags, `file://${root}/bob`, name);
  const deploy = (user: string, services: object, flags = {}): Promise<string[]> => {
    shop.user = user;
    return findRefusals(() => shop.up(file(services), { projectDirectory: join(root, user), ...flags }));
  };
  const fixed = { web: server('web:2'), worker: server('worker:1') };
  const outdated = { web: server('web:1') };
  let fix: string;

  beforeEach(async () => {
    root = mkdtempSync(join(tmpdir(), 'clones-'));
    seconds = 1_700_000_000;
    git('.', 'init', 'bob');
    commit('bob', 'First');
    clone('ann');
    clone('old-ci', '--depth=1');
    fix = commit('bob', 'Fix');
    await deploy('bob', fixed);
  });
  afterEach(() => rmSync(root, { recursive: true }));

  it.each([
    ['has not fetched it', () => undefined],
    ['has fetched it', () => git('ann', 'fetch')],
    ['has a later commit of its own', () => commit('ann', 'Feature')],
    ['has gone back from it', () => [git('ann', 'pull'), git('ann', 'reset', '--hard', 'HEAD~')]],
  ])('do not undo a deployed commit from a clone that %s', async (_, prepare) => {
    prepare();
    const risks = [`undo-commit:${fix}`, 'remove-service:worker'];
    expect(await deploy('ann', outdated, { yes: true })).toEqual(risks);
    expect(await deploy('ann', outdated, { accept: risks })).toEqual([]);
    expect([imageOf('web'), imageOf('worker')]).toEqual(['web:1', undefined]);
  });

  it("remove a colleague's service without a question after a pull", async () => {
    git('ann', 'pull');
    commit('ann', 'Remove the worker');
    expect(await deploy('ann', { web: server('web:3') })).toEqual([]);
  });

  it('deploy an amended commit without a question', async () => {
    commit('bob', 'Better fix', '--amend');
    expect(await deploy('bob', { ...fixed, web: server('web:3') })).toEqual([]);
  });

  it('judge a shallow clone by the time of its commit', async () => {
    expect(await deploy('old-ci', { ...fixed, ...outdated })).toEqual([`undo-commit:${fix}`]);
    commit('bob', 'Next');
    clone('ci', '--depth=1');
    expect(await deploy('ci', { web: server('web:3') })).toEqual([]);
  });

  it('are not replaced unasked by files without a history', async () => {
    mkdirSync(join(root, 'export'));
    expect(await deploy('export', { ...fixed, ...outdated }, { yes: true })).toEqual(['no-git:shop']);
    expect(await deploy('export', { ...fixed, ...outdated }, { accept: ['no-git:shop'] })).toEqual([]);
    expect(await deploy('export', { ...fixed, web: server('web:3') })).toEqual([]);
  });

  it('share the project with another repository, which may not replace their services', async () => {
    git('.', 'init', 'blog');
    commit('blog', 'Unrelated');
    expect(await deploy('blog', outdated, { file: 'blog.yaml' })).toEqual([`undo-commit:${fix}`]);
    expect(await deploy('blog', { blog: server('blog:1') }, { file: 'blog.yaml' })).toEqual([]);
    expect(await deploy('bob', { ...fixed, web: server('web:3') })).toEqual([]);
  });
});

it("removes one's own service without git, and not a colleague's", async () => {
  await shop.up(file({ web: server('web:1'), cache: server('cache:1') }));
  shop.user = 'bob';
  await shop.up(file({ web: server('web:1'), cache: server('cache:1'), worker: server('worker:1') }));
  shop.user = 'ann';
  expect(await findRefusals(() => shop.up(file({ web: server('web:1') })))).toEqual(['remove-service:worker']);
});

describe('passwords and keys', () => {
  const content = (image = 'web:1') =>
    file(
      {
        web: server(image, { environment: { DATABASE: 'postgres://shop:${PASSWORD}@db', LEVEL: '${LEVEL:-info}' } }),
        api: server('api:1', { secrets: ['signing'], command: ['serve', '--token=${TOKEN}'] }),
      },
      { secrets: { signing: { environment: 'SIGNING' } } },
    );
  const first = { PASSWORD: 'leaked-1', TOKEN: 'leaked-2', SIGNING: 'leaked-3' };
  const rotated = { PASSWORD: 'rotated-1', TOKEN: 'rotated-2', SIGNING: 'rotated-3' };
  const oldSecrets = ['old-secret:DATABASE', 'old-secret:TOKEN', 'old-secret:signing'];
  const deploy = (env: Record<string, string>, image?: string) => findRefusals(() => shop.up(content(image), { env }));
  const back = (options: Partial<RollbackOptions>) =>
    findRefusals(() => rollback(shop.session(), { waitTimeout: 60, ...options }));
  const readDeployed = async () =>
    listSecretValues(await shop.session().objects.owned())
      .map(({ value }) => value)
      .sort();

  beforeEach(async () => {
    await deploy(first);
    await deploy(rotated, 'web:2');
  });

  it('do not return from an outdated .env, also after their release has been pruned', async () => {
    for (let number = 3; number < 15; number++) await deploy(rotated, `web:${number}`);
    expect((await deploy(first)).sort()).toEqual(oldSecrets);
  });

  it('do not return with a rollback, which can keep them', async () => {
    const present = await readDeployed();
    expect((await back({ yes: true })).sort()).toEqual(oldSecrets);
    expect(await back({ keepSecrets: true })).toEqual([]);
    expect([imageOf('web'), await readDeployed()]).toEqual(['web:1', present]);
  });

  it('let other variables return to earlier values', async () => {
    for (const LEVEL of ['debug', 'info']) expect(await deploy({ ...rotated, LEVEL }, 'web:2')).toEqual([]);
  });

  it.each([
    ['PASSWORD', 'empty-value:PASSWORD'],
    ['TOKEN', 'empty-value:TOKEN'],
    ['SIGNING', 'empty-value:signing'],
  ])('do not become empty if %s is', async (name, risk) => {
    expect(await deploy({ ...rotated, [name]: '' }, 'web:2')).toEqual([risk]);
  });

  it('are risks in a dry run, which writes nothing and succeeds', async () => {
    const session = open(content(), first);
    let names: string[] = [];
    const preview = async () => {
      const { risks } = await previewUp(session, session.project!, { named: [], waitTimeout: 60 });
      names = risks.map(({ name }) => name).sort();
    };
    expect(await shop.replacedBy(preview)).toEqual([]);
    expect(names).toEqual(oldSecrets);
  });

  it('do not return with a release that was planned before their rotation', async () => {
    const session = open(content('web:3'), rotated);
    const waiting = await prepareUp(session, session.project!, { named: [], waitTimeout: 60 }, async () => undefined);
    await deploy({ ...rotated, PASSWORD: 'rotated-again' }, 'web:2');
    const now = await takeSnapshot(session.objects);
    expect(await findRefusals(() => refuseNewRisks(session.objects, waiting.content, now, 'ann'))).toEqual([
      'old-secret:DATABASE',
    ]);
  });
});

it('refuses a variable that is not set, unless the file allows that or the project runs with it already', async () => {
  const content = (image: string, value = '${REGION}') =>
    file({
      web: server(image, { environment: { REGION: value } }),
      debug: server('debug:1', { profiles: ['debug'], command: '${UNUSED}' }),
    });
  expect(await findRefusals(() => shop.up(content('web:1')))).toEqual(['empty-value:REGION']);
  expect(await findRefusals(() => shop.up(content('web:1', '${REGION:-}')))).toEqual([]);
  expect(await findRefusals(() => shop.up(content('web:2')))).toEqual([]);
});

it.each([
  ['${URL}', { URL: 'postgres://shop:sesame@db' }, { URL: '' }, ['empty-value:VALUE']],
  ['postgres://shop:${LOGIN}@db', { LOGIN: 'sesame' }, { LOGIN: '' }, ['empty-value:VALUE']],
  ['postgres://shop:${PW:-develop}@db', { PW: 'sesame' }, {}, ['default-value:PW']],
  ['postgres://shop:${PW}@${HOST:-db}', { PW: 'sesame' }, { PW: 'rotated' }, []],
  [null, { VALUE: 'postgres://shop:sesame@db' }, {}, ['empty-value:VALUE']],
  [null, { VALUE: 'debug' }, {}, []],
  ['${LEVEL:-info}', { LEVEL: 'debug' }, {}, []],
  ['${LEVEL:-}', { LEVEL: 'debug' }, { LEVEL: '' }, []],
])('judges the value %s when its variables change from %j to %j', async (VALUE, before, after, risks) => {
  const content = file({ web: server('web:1', { environment: { VALUE } }) });
  await shop.up(content, { env: before });
  expect(await findRefusals(() => shop.up(content, { env: after }))).toEqual(risks);
});

it('does not start a service empty because its volume is renamed or not mounted', async () => {
  const content = (data: object) => file({ db: server('db:1', { volumes: ['data:/data'] }) }, { volumes: { data } });
  await shop.up(content({}));
  expect(await findRefusals(() => shop.up(content({ name: 'orders' })))).toEqual(['unmount:data']);
  expect(await findRefusals(() => shop.up(file({ db: server('db:1') })))).toEqual(['unmount:data']);
  expect(await findRefusals(() => shop.up(content({ name: 'data', external: true })))).toEqual([]);
});

it.each([
  ['its mount moves', { volumes: ['data:/date'] }, {}, false],
  [
    'it mounts only a folder',
    { volumes: [{ type: 'volume', source: 'data', target: '/data', volume: { subpath: 'a' } }] },
    {},
    false,
  ],
  ['its volume is renamed after down', { volumes: ['data:/data'] }, { name: 'orders' }, true],
])('does not start a database empty because %s', async (_, keys, data, isDown) => {
  const first = file({ db: server('db:1', { volumes: ['data:/data'] }) }, { volumes: { data: {} } });
  await shop.up(first);
  if (isDown) await shop.down(first);
  const changed = file({ db: server('db:1', keys) }, { volumes: { data } });
  expect(await findRefusals(() => shop.up(changed))).toEqual(['unmount:data']);
});

it.each([
  ['db', ['downgrade:db']],
  ['web', []],
])('judges run %s with files that have the earlier image of the database', async (name, risks) => {
  const content = (image: string) =>
    file(
      { db: server(image, { volumes: ['data:/data'] }), web: server('web:1', { depends_on: ['db'] }) },
      { volumes: { data: {} } },
    );
  for (const image of ['db:1', 'db:2']) await shop.up(content(image), { snapshot: false });
  const session = open(content('db:1'));
  const run = () => startProject(session, session.project!, { named: [name], oneOff: name, waitTimeout: 60 });
  expect(await findRefusals(run)).toEqual(risks);
});

it('names the ports that open and close in the plan', async () => {
  const content = (open: number[]) =>
    file({ mail: server('mail:1', { ports: ['25:25', '587:587'], 'x-nestor': { public: open } }) });
  await shop.up(content([25]));
  await shop.up(content([587]));
  expect(shop.lines.join('\n')).toContain('added public port: 587/tcp of mail\n  removed public port: 25/tcp of mail');
});

it('asks about a risk on a terminal, once', async () => {
  const questions: string[] = [];
  shop.prompt = { isInteractive: true, confirm: async (question) => questions.push(question) > 0 };
  await shop.up(file({ web: server('web:1', { environment: { REGION: '${REGION}' } }) }));
  expect([questions, imageOf('web')]).toEqual([['Accept this risk?'], 'web:1']);
});
