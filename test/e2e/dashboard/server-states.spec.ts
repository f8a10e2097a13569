/** @needs chromium postgres */
import { type BrowserContextOptions, type Page } from 'playwright-core';
import {
  claimDataRef,
  claimRef,
  clusterRef,
  componentRef,
  createProblem,
  english,
  machineRef,
  type Problem,
  quote,
} from '#diagnosis';
import type { BackupList, ServerList, VolumeList } from '#servers-api';
import { listCause } from '../../../apps/dashboard/src/causes/listed-cause';
import { chinese } from '../../../apps/dashboard/src/causes/chinese';
import { eventually } from '../../tools/eventually';
import { violations } from './accessibility';
import { DashboardLab } from './dashboard';

// The browser gets prepared responses here, for states that real servers reach only after days or faults.
// test/server/volumes/volumes.spec.ts uses the same pages with real servers.

const GIB = 2 ** 30;
const inDays = (days: number): string => new Date(Date.now() + days * 86_400_000).toISOString();
const machine = { address: '10.0.0.11', role: 'server', version: '0.3.0', components: [{ name: 'store' }] } as const;
const disk = { name: 'data', bytes: 100 * GIB, uses: { images: 9 * GIB, volumes: 20 * GIB } } as const;
const servers: ServerList = {
  items: [
    {
      ...machine,
      name: 'host1',
      disks: [
        { ...disk, usedBytes: 60 * GIB },
        { name: 'pool', bytes: 10 * GIB, usedBytes: GIB, reservedBytes: 7 * GIB },
      ],
    },
    { ...machine, name: 'host2', disks: [{ ...disk, usedBytes: 30 * GIB, fullAt: inDays(3.5) }] },
    { ...machine, name: 'host3', disks: [], components: [], problem: 'connecting timed out', isSilent: true },
  ],
  causes: [],
  problems: [{ id: 'host3', summary: 'a line of nestor status', nextStep: 'start the machine' }],
  notes: ['another line of nestor status'],
  nextBackupAt: inDays(-0.1),
  hasAlerts: false,
  nextCertificate: { name: 'shop.example.com', expires: inDays(40.5) },
};
const backup = { url: 's3://backups/nestor-prod-20260101T030000Z.tar', server: 'host1', bytes: GIB, problems: [] };
const backups: BackupList = {
  items: [
    { ...backup, name: 'good', createdAt: inDays(-9.5), missingVolumes: [] },
    { ...backup, name: 'bad', createdAt: inDays(0), missingVolumes: ['shop0/data: host3 does not respond'] },
  ],
  warnings: [],
};
const volumes: VolumeList = {
  items: Array.from({ length: 100 }, (_, index) => ({
    claim: `shop${index}/data`,
    volume: `pvc-${index}`,
    kind: 'replicated',
    bytes: GIB,
    usedBytes: GIB * (index === 7 ? 0.95 : 0.25),
    primary: 'host1',
    isPrimaryReady: index !== 1,
    standbys: [{ node: index === 2 ? 'host3' : 'host2', ageSeconds: index === 0 ? null : 5 }],
    snapshots: [{ name: 'before', kind: 'named', time: inDays(-1), nodes: ['host1'] }],
  })),
  unclaimed: [{ volume: 'pvc-old', kind: 'local', state: 'deleted', claim: 'shop0/data', nodes: ['host1'], usedAt: 0 }],
};

const uid = '0b6e1c52-7d0a-4f0e-9a55-3c1f2f6d8e41';
const time = '2026-01-01T03:00:00Z';
const forVolume = { target: 'shop1/data', namespace: 'shop1', time };
const problems = [
  createProblem(
    'server-unreachable',
    machineRef('host3'),
    { machine: 'host3', lostServer: 'host3' },
    { evidence: quote('error', 'connecting timed out') },
  ),
  createProblem('volume-primary-lost', claimRef('shop1/data'), { ...forVolume, primary: 'host3', standby: 'host2' }),
  createProblem('volume-writes-kept', claimRef('shop1/data'), {
    ...forVolume,
    holder: 'host2',
    count: 1,
    snapshot: 'kept-1',
    copyName: 'kept',
  }),
  createProblem('volume-without-claim', claimDataRef('blog/files'), {
    machines: 'host1',
    volume: `pvc-${uid}`,
    newClaim: 'blog/files',
    discardedVolume: `pvc-${uid}`,
  }),
  createProblem(
    'backup-failed',
    clusterRef('backups'),
    { time, machine: 'host1' },
    { evidence: quote('error', `cannot read pvc-${uid}`) },
  ),
];

describe('the states of servers in the dashboard', () => {
  let lab: DashboardLab;
  let page: Page;
  beforeAll(async () => {
    lab = await DashboardLab.start();
    page = await openWithServers({ viewport: { width: 1280, height: 800 } });
  });
  afterAll(() => lab.stop());
  afterEach(async () => {
    await lab.navigate(page, '/kinds');
    await page.unrouteAll();
    expect(lab.problems.splice(0)).toEqual([]);
  });

  /** The page learns from its session that the cluster has servers. */
  async function openWithServers(options: BrowserContextOptions): Promise<Page> {
    const opened = await lab.open('/', options);
    const session = await opened.evaluate<object>(`fetch('/api/session').then((response) => response.json())`);
    await opened
      .context()
      .route('**/api/session', (route) => route.fulfill({ json: { ...session, hasServers: true } }));
    await opened.goto(`${lab.url}/kinds`);
    await opened.getByRole('link', { name: /^(Backups|备份)$/ }).waitFor();
    return opened;
  }
  async function serve(lists: Record<string, object>, status = 200, target = page): Promise<void> {
    for (const [name, json] of Object.entries(lists))
      await target.route(new RegExp(`servers.nestor.dev/.*/${name}$`), (route) => route.fulfill({ status, json }));
  }
  async function report(found: readonly Problem[], target = page): Promise<void> {
    await target.route('**/api/causes?*', (route) => {
      const catalogue = route.request().url().includes('language=zh') ? chinese : english;
      const items = found.map((problem) => listCause(problem, catalogue));
      return route.fulfill({ json: { items, count: items.length, unread: [], refreshAfterMs: 5_000 } });
    });
  }
  const verdicts = (tone: string) => page.locator(`.safety .status.${tone}`).allTextContents();
  const button = (name: string) => page.getByRole('button', { name, exact: true }).last();

  it('offers nothing of servers on a cluster of nestor up, and explains that at their addresses', async () => {
    const own = await lab.open('/kinds');
    await report([...problems, createProblem('component-down', componentRef('scheduler'), {})], own);
    await lab.navigate(own, '/');
    await own.locator('.cause a[href="/control-plane"]').first().waitFor();
    const offers = 'a[href^="/servers"], a[href^="/backups"], a[href^="/volumes"], .safety, .cause .button.danger';
    expect(await own.locator(offers).allTextContents()).toEqual([]);
    await lab.navigate(own, '/backups');
    await own.getByText('needs a cluster that was created with nestor server init').waitFor();
    expect(await own.getByRole('button', { name: 'Take a backup' }).count()).toBe(0);
    await own.context().close();
  });

  it('draws the control plane of nestor up as one process, and asks only while the tab is visible', async () => {
    await page.getByRole('link', { name: 'Control plane' }).click();
    await page.getByText(/^All \d+ services work$/).waitFor();
    await page.getByRole('region', { name: 'Bus' }).getByText('In memory').waitFor();
    for (const name of ['scheduler', 'deployment-controller'])
      await page
        .getByRole('article', { name })
        .getByText(/^Queue0Lag\d+Msg\/s\d/)
        .waitFor();
    expect(await violations(page)).toEqual([]);
    await page.waitForResponse('**/api/control-plane');
    await page.evaluate(`Object.defineProperty(document, 'hidden', { value: true, configurable: true })`);
    await expect(page.waitForRequest('**/api/control-plane', { timeout: 3_000 })).rejects.toThrow('Timeout');
    await page.evaluate(`delete document.hidden`);
  });

  it('says what is unsafe, and shows nothing green once the servers stop responding', async () => {
    await serve({ servers, backups, volumes });
    await lab.navigate(page, '/');
    await page.getByText(/host2 is full in 3d.*not measured: host3/).waitFor();
    await eventually(async () => expect(await verdicts('progress')).toEqual(['Incomplete']));
    await page.getByText('shop1/data has a problem').waitFor();
    expect(await verdicts('danger')).toEqual(['2 / 3', '60 %', '95 %', '3 / 100']);
    await page.getByText('last verified: 9d ago').waitFor();
    expect(await page.evaluate('document.documentElement.scrollHeight')).toBe(800);
    expect(await verdicts('neutral')).toEqual(['Due now', 'Off', 'in 40d']);
    expect(await violations(page)).toEqual([]);
    await serve({ '\\w+': { kind: 'Status', message: 'no server responds' } }, 503);
    await eventually(async () => expect(await verdicts('neutral')).toEqual(Array(8).fill('Unknown')), 30_000);
  });

  it.each([
    ['en', 'Go on with the copy on host2', 'Give up the writes in the snapshot', 'Keep the data under a new claim'],
    ['zh', '使用 host2 上的副本继续运行', '放弃快照中的写入', '将数据保存到新的申领'],
  ])(
    'shows problems without raw text, and takes their steps, in the language %s',
    async (locale, promote, giveUp, adopt) => {
      const own = await openWithServers({ locale, viewport: { width: 1280, height: 1500 } });
      await serve({ servers, backups, volumes }, 200, own);
      await report(problems, own);
      const bodies: object[] = [];
      await own.route('**/namespaces/shop1/volumes/data/promote', (route) => {
        bodies.push(route.request().postDataJSON() as object);
        return route.fulfill({ body: '{"text":"Continues on host2."}\n{"done":true}\n' });
      });
      await lab.navigate(own, '/');
      await own.locator('.button.danger', { hasText: giveUp }).waitFor();
      await own.locator('.safety .danger').first().waitFor();
      const adoption = own.locator('summary', { hasText: adopt });
      await adoption.waitFor();
      const text = await own.getByRole('main').innerText();
      for (const raw of [uid, time, 'nestor status', 'systemctl', 'timed out', 'ClaimData'])
        expect(text).not.toContain(raw);
      expect(text.includes('does not respond')).toBe(locale === 'en');
      await adoption.click();
      await own.getByText(`nestor volume adopt pvc-${uid} --as blog/files`).waitFor();
      expect(await violations(own)).toEqual([]);
      await own.getByRole('button', { name: promote }).click();
      await own.getByRole('dialog').getByText('Continues on host2.').waitFor();
      expect(bodies).toEqual([{ to: 'host2', dryRun: true }]);
      await own.context().close();
    },
  );

  it('leads from a failed backup to the backups, which show it and the next one', async () => {
    await serve({ servers, backups, volumes });
    await report(problems);
    await lab.navigate(page, '/');
    await page.locator('.cause').getByRole('link', { name: 'Backups' }).click();
    await page.getByText('Next backup: Due now').waitFor();
    await page.getByText(/The backup of .* on host1 has failed/).waitFor();
    expect(await page.locator('.cause').count()).toBe(1);
    expect(await page.locator('td .status').allTextContents()).toEqual(['Incomplete', 'Verified']);
  });

  it('changes an object for a step, and offers no button to a user who may not', async () => {
    const subject = { apiVersion: 'apps/v1', kind: 'Deployment', namespace: 'default', name: 'web' };
    const missing = createProblem('service-account-missing', subject, { name: 'robot', namespace: 'default' });
    const viewer = await lab.openAs(await lab.serviceAccount('viewer', 'view'), '/kinds');
    for (const one of [viewer, page]) {
      await report([missing], one);
      await lab.navigate(one, '/');
    }
    await viewer.getByText('ask an administrator').waitFor();
    expect(await viewer.locator('.cause').getByRole('button').count()).toBe(0);
    await viewer.context().close();
    await button('Create the ServiceAccount').click();
    await button('Create').click();
    await eventually(() => lab.cluster.kubectl('get', 'serviceaccount', 'robot'));
  });

  it('shows no count and no status as good during an outage', async () => {
    await report([createProblem('component-down', componentRef('node-controller'), {})]);
    await lab.navigate(page, '/');
    await page.getByRole('link', { name: /^Nodes ready Unknown last known/ }).click();
    await page.getByText('the states on this page may be outdated').waitFor();
    await page.locator('.outage ~ * .status.success').first().waitFor();
  });

  it('shows a pod on a node that is not ready as unknown, also to a user who may not list nodes', async () => {
    const { cluster } = lab;
    const node = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'silent' } };
    const status = {
      phase: 'Running',
      conditions: [{ type: 'Ready', status: 'False' }],
      containerStatuses: [
        { name: 'lost', image: 'web', imageID: '', ready: true, restartCount: 0, state: { running: {} } },
      ],
    };
    await cluster.kubectlWith(JSON.stringify(node), 'create', '-f', '-');
    await cluster.kubectl('run', 'lost', '--image=web', '--overrides={"spec":{"nodeName":"silent"}}');
    await cluster.kubectl(
      'patch',
      'pod/lost',
      '--subresource=status',
      '--type=merge',
      `--patch=${JSON.stringify({ status })}`,
    );
    const member = await lab.openAs(await lab.serviceAccount('member', 'view'));
    for (const one of [page, member]) {
      await lab.navigate(one, '/resources/pods');
      await one.getByRole('row', { name: /lost.*\?\/1.*Unknown/ }).waitFor();
    }
    await member.context().close();
    await lab.navigate(page, '/resources/pods/default/lost');
    await page.getByRole('region', { name: 'Containers' }).getByText('Unknown').waitFor();
    await eventually(async () => expect(await page.locator('.status.success').count()).toBe(0));
    await cluster.kubectl('delete', 'pod/lost', 'node/silent', '--force');
  });

  it('shows what a pool has reserved, and what other files use', async () => {
    await serve({ servers });
    await lab.navigate(page, '/servers');
    await page.getByText('Reserved for volumes').waitFor();
    expect(await page.locator('.meter').allTextContents()).toEqual(
      expect.arrayContaining(['Other files31 GiB 31 %', 'Reserved for volumes7 GiB 70 %']),
    );
  });

  it('refuses to expand a volume to a malformed size', async () => {
    await serve({ volumes });
    await lab.navigate(page, '/volumes?claim=shop1/data');
    await button('Expand').click();
    await page.getByLabel('Size').fill('1GB');
    await page.keyboard.press('Enter');
    expect(await page.getByRole('dialog').getByRole('alert').textContent()).toContain('1GB is not a size');
  });

  it('shows in the dialog and on the page that an expansion has failed', async () => {
    const { cluster } = lab;
    const claim = `{ apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: full },
      spec: { accessModes: [ReadWriteOnce], storageClassName: pool, volumeName: full, resources: { requests: { storage: 1Gi } } } }`;
    const objects = [
      '{ apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: { name: pool }, provisioner: pool.test, allowVolumeExpansion: true }',
      `{ apiVersion: v1, kind: PersistentVolume, metadata: { name: full },
        spec: { accessModes: [ReadWriteOnce], storageClassName: pool, capacity: { storage: 1Gi }, csi: { driver: pool.test, volumeHandle: full } } }`,
      claim,
    ];
    await cluster.kubectlWith(objects.map((one) => `---\n${one}\n`).join(''), 'create', '-f', '-');
    await cluster.kubectl('wait', 'pvc/full', '--for=jsonpath={.status.phase}=Bound');
    await serve({ volumes: { items: [{ ...volumes.items[3], claim: 'default/full' }], unclaimed: [] } });
    await lab.navigate(page, '/volumes?claim=default/full');
    await button('Expand').click();
    await page.getByLabel('Size').fill('9Gi');
    await page.keyboard.press('Enter');
    await cluster.kubectl('wait', 'pvc/full', '--for=jsonpath={.spec.resources.requests.storage}=9Gi');
    // The test plays the provisioner.
    const uid = await cluster.kubectl('get', 'pvc/full', '-o', 'jsonpath={.metadata.uid}');
    const involvedObject = { kind: 'PersistentVolumeClaim', namespace: 'default', name: 'full', uid };
    const failure = { type: 'Warning', reason: 'VolumeResizeFailed', message: 'the pool is full', involvedObject };
    const event = { apiVersion: 'v1', kind: 'Event', metadata: { name: 'full' }, ...failure };
    await cluster.kubectlWith(JSON.stringify(event), 'create', '-f', '-');
    expect(await page.getByRole('dialog').getByRole('alert').textContent()).toContain('has failed: the pool is full');
    await page.keyboard.press('Escape');
    await page.getByText('The expansion of the claim to 9Gi has failed, so it still has 1Gi.').waitFor();
    await cluster.kubectl('delete', 'pvc/full', 'pv/full', '--wait=false');
  });

  it('leads from a request in the history to its result', async () => {
    const target = { id: '1', time: inDays(0), namespace: 'shop', name: 'files' };
    const changes = [{ path: '', after: { spec: { type: 'volumes/snapshot' } } }];
    const request = {
      ...target,
      kind: 'ServerAction',
      verb: 'create',
      user: 'system:serviceaccount:nestor-users:bob',
      changes,
    };
    const result = { ...target, kind: 'PersistentVolumeClaim', type: 'Warning', reason: 'ActionFailed' };
    await page.route(/history.changes/, (route) => route.fulfill({ json: { items: [request] } }));
    await page.route(/history.events.*kind=PersistentVolumeClaim&name=files/, (route) =>
      route.fulfill({ json: { items: [result] } }),
    );
    await lab.navigate(page, '/history');
    expect(await page.locator('.history-title').textContent()).toMatch(
      /^bob requested the action volumes.snapshot: files/,
    );
    await page.getByRole('link', { name: 'See whether it succeeded' }).click();
    await page.getByText('ActionFailed').waitFor();
  });

  it('warns about the gaps of a new backup', async () => {
    const body = `${JSON.stringify({ done: true, backup: backups.items[1] })}\n`;
    await page.route('**/v1alpha1/backups', (route) =>
      route.fulfill(route.request().method() === 'POST' ? { body } : { json: backups }),
    );
    await lab.navigate(page, '/backups');
    await button('Take a backup').click();
    const dialog = page.getByRole('dialog');
    await dialog.getByRole('button', { name: 'Take a backup' }).click();
    await dialog.getByText('shop0/data: host3 does not respond').waitFor();
    expect(await dialog.locator('.success').count()).toBe(0);
  });

  it('offers to restore the rest of a backup that lacks a volume', async () => {
    await serve({ backups });
    const body = '{"error":"not everything can be restored","isPartial":true}\n';
    await page.route('**/backups/*/restore', (route) => route.fulfill({ body }));
    await lab.navigate(page, '/backups');
    await button('Restore').click();
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Namespace or claim').fill('shop0');
    await dialog.getByLabel('Start no workloads').check();
    const planning = page.waitForRequest('**/backups/*/restore');
    await button('Show plan').click();
    expect((await planning).postDataJSON()).toMatchObject({ namespace: 'shop0', stopped: true });
    await dialog.locator('.warning').getByText('not everything').waitFor();
    await dialog.getByLabel('Type shop0 to confirm').fill('shop0');
    await dialog.getByRole('button', { name: 'Restore' }).click();
    expect(await dialog.getByRole('alert').textContent()).toContain('not everything');
  });

  it('drains and uncordons a server', async () => {
    const readNode = (path: string) => lab.cluster.kubectl('get', 'nodes', '-o', `jsonpath={.items[0].${path}}`);
    await serve({ servers: { items: [{ ...machine, name: await readNode('metadata.name'), disks: [] }] } });
    await lab.navigate(page, '/servers');
    await button('Drain').click();
    await page.getByRole('dialog').getByRole('button', { name: 'Drain' }).click();
    await page.getByText('· Cordoned').waitFor();
    await page.keyboard.press('Escape');
    await button('Uncordon').click();
    await eventually(async () => expect(await readNode('spec.unschedulable')).toBe(''));
  });

  it('needs a new plan after a change, and does not take a response that was cut off for a success', async () => {
    await serve({ volumes });
    const bodies: object[] = [];
    await page.route('**/namespaces/shop1/volumes/data/promote', (route) => {
      const body = route.request().postDataJSON() as { dryRun?: true };
      bodies.push(body);
      return route.fulfill({ body: `{"text":"Writes are lost."}\n{}\n${body.dryRun ? '{"done":true}\n' : '{"do'}` });
    });
    await lab.navigate(page, '/volumes?claim=shop1/data');
    await button('Promote a standby').click();
    await button('Show plan').click();
    await page.getByLabel('Type data to confirm').fill('data');
    await page.getByLabel('Server (default').fill('host2');
    await button('Show plan').click();
    await page.getByRole('dialog').getByRole('button', { name: 'Promote a standby' }).click();
    await page.getByText('The connection ended without a result').waitFor();
    expect(bodies).toEqual([{ dryRun: true }, { dryRun: true, to: 'host2' }, { to: 'host2' }]);
  });

  it('shows the new plan if the confirmed one has changed, and needs another confirmation', async () => {
    await serve({ volumes });
    const bodies: object[] = [];
    const responses = [
      '{"text":"Continues on host2."}\n{"planDigest":"first"}\n{"done":true}\n',
      '{"error":"changed","changedPlan":{"text":"Continues on host3.","digest":"second"}}\n',
      '{"done":true}\n',
    ];
    await page.route('**/namespaces/shop1/volumes/data/promote', (route) => {
      bodies.push(route.request().postDataJSON() as object);
      return route.fulfill({ body: responses.shift() });
    });
    await lab.navigate(page, '/volumes?claim=shop1/data');
    await button('Promote a standby').click();
    await button('Show plan').click();
    const dialog = page.getByRole('dialog');
    const submit = dialog.getByRole('button', { name: 'Promote a standby' });
    await dialog.getByLabel('Type data to confirm').fill('data');
    await submit.click();
    await dialog.getByRole('alert').getByText('The plan has changed').waitFor();
    expect(await dialog.getByRole('log').textContent()).toBe('Continues on host3.');
    expect(await submit.isDisabled()).toBe(true);
    await dialog.getByLabel('Type data to confirm').fill('data');
    await submit.click();
    await dialog.getByText('Done', { exact: true }).waitFor();
    expect(bodies).toEqual([{ dryRun: true }, { planDigest: 'first' }, { planDigest: 'second' }]);
  });

  // This test comes last, because it stops the cluster.
  it('warns about the volumes of a drain, and says so when the dashboard stops halfway', async () => {
    const { cluster } = lab;
    await cluster.kubectl('run', 'web', '--image=web', '--overrides={"metadata":{"finalizers":["example.com/hold"]}}');
    await cluster.kubectl('wait', 'pod/web', '--for=condition=Ready');
    const primary = await cluster.kubectl('get', 'pod/web', '-o', 'jsonpath={.spec.nodeName}');
    const database = { ...volumes.items[3], primary, claim: 'kube-system/nestor-database' };
    const local = { ...database, claim: 'blog/files', kind: 'local', standbys: [] };
    await serve({
      servers: { items: [{ ...machine, name: primary, disks: [] }] },
      volumes: { items: [database, local, ...volumes.items] },
    });
    await lab.navigate(page, '/servers');
    await button('Drain').click();
    const dialog = page.getByRole('dialog');
    for (const text of [
      /The dashboard moves/,
      /uncordon the node: blog.files$/,
      /standby: kube-system.nestor-database$/,
    ])
      await dialog.getByText(text).waitFor();
    await dialog.getByLabel('Evict pods without a controller').check();
    await dialog.getByRole('button', { name: 'Drain' }).click();
    await dialog.getByText('is terminating').waitFor();
    expect(await dialog.getByRole('alert').count()).toBe(0);
    // From here on, Chromium logs each failed attempt to reconnect.
    page.removeAllListeners('console');
    await cluster.nestor('down');
    await dialog.getByRole('alert').getByText('the drain has not finished').waitFor();
  });
});
