import { type Page } from 'playwright-core';
import type { BackupList, ServerList, VolumeList } from '#servers-api';
import { eventually } from '../../tools/eventually';
import { describeWith } from '../../tools/requirements';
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
    { ...machine, name: 'host1', disks: [{ ...disk, usedBytes: 60 * GIB }] },
    { ...machine, name: 'host2', disks: [{ ...disk, usedBytes: 30 * GIB, fullAt: inDays(3.5) }] },
    { ...machine, name: 'host3', disks: [], components: [], problem: 'connecting timed out' },
  ],
  problems: [{ id: 'host3', summary: 'host3 does not respond', nextStep: 'start the machine' }],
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
    usedBytes: GIB / 4,
    primary: 'host1',
    isPrimaryReady: index !== 1,
    standbys: [{ node: 'host2', ageSeconds: index < 2 ? null : 5 }],
    snapshots: [{ name: 'before', kind: 'named', time: inDays(-1), nodes: ['host1'] }],
  })),
  unclaimed: [{ volume: 'pvc-old', kind: 'local', state: 'deleted', claim: 'shop0/data', nodes: ['host1'], usedAt: 0 }],
};

describeWith(['postgres', 'chromium'], 'the states of servers in the dashboard', () => {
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
    await eventually(async () => expect(await verdicts('progress')).toEqual(['9d ago', '2 / 100']));
    expect(await verdicts('danger')).toEqual(['1', '60 %']);
    expect(await verdicts('success')).toEqual(['in 40d']);
    expect(await violations(page)).toEqual([]);
    await serve({ '\\w+': { kind: 'Status', message: 'no server responds' } }, 503);
    await eventually(async () => expect(await verdicts('neutral')).toEqual(Array(5).fill('Unknown')), 30_000);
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
});
