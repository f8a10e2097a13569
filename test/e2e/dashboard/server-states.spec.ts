/** @needs chromium postgres */
import { type Page } from 'playwright-core';
import type { BackupList, ServerList, VolumeList } from '#servers-api';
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
    { ...machine, name: 'host3', disks: [], components: [], problem: 'connecting timed out' },
  ],
  causes: [],
  problems: [
    { id: 'host3', summary: 'host3 does not respond', nextStep: 'start the machine' },
    { id: 'backup/failed', summary: 'the backup was interrupted', nextStep: 'run nestor server backup' },
  ],
  notes: ['next backup: due now', 'alerts: off; set alertUrlFile'],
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

describe('the states of servers in the dashboard', () => {
  let lab: DashboardLab;
  let page: Page;
  beforeAll(async () => {
    lab = await DashboardLab.start();
    page = await lab.open('/kinds', { viewport: { width: 1280, height: 800 } });
  });
  afterAll(() => lab.stop());
  afterEach(async () => {
    await lab.navigate(page, '/kinds');
    await page.unrouteAll();
    expect(lab.problems.splice(0)).toEqual([]);
  });

  async function serve(lists: Record<string, object>, status = 200): Promise<void> {
    for (const [name, json] of Object.entries(lists))
      await page.route(new RegExp(`servers.nestor.dev/.*/${name}$`), (route) => route.fulfill({ status, json }));
  }
  const verdicts = (tone: string) => page.locator(`.safety .status.${tone}`).allTextContents();
  const button = (name: string) => page.getByRole('button', { name, exact: true }).last();

  it('explains that a cluster of nestor up has no backups', async () => {
    await lab.navigate(page, '/backups');
    await page.getByText('needs a cluster that was created with nestor server init').waitFor();
    expect(await button('Take a backup').count()).toBe(0);
  });

  it('says what is unsafe, and shows nothing green once the servers stop responding', async () => {
    await serve({ servers, backups, volumes });
    await lab.navigate(page, '/');
    await page.getByText(/host2 is full in 3d.*not measured: host3/).waitFor();
    await eventually(async () => expect(await verdicts('progress')).toEqual(['9d ago']));
    await page.getByText('shop1/data has a problem').waitFor();
    expect(await verdicts('danger')).toEqual(['2', '60 %', '95 %', '3 / 100']);
    await page.getByText('alerts: off').waitFor();
    expect(await page.evaluate('document.documentElement.scrollHeight')).toBe(800);
    expect(await verdicts('success')).toEqual(['in 40d']);
    expect(await violations(page)).toEqual([]);
    await serve({ '\\w+': { kind: 'Status', message: 'no server responds' } }, 503);
    await eventually(async () => expect(await verdicts('neutral')).toEqual(Array(6).fill('Unknown')), 30_000);
  });

  it('leads from a failed backup to the backups, which show it and the next one', async () => {
    await serve({ servers, backups, volumes });
    await lab.navigate(page, '/');
    await page.getByRole('link', { name: 'Go to the backups' }).click();
    await button('Take a backup').waitFor();
    await page.getByText('next backup: due now').waitFor();
    expect(await page.locator('.notice-title').allTextContents()).toEqual(['the backup was interrupted']);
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
    await button('Show plan').click();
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
