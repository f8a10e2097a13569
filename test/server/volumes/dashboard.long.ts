/** @needs root nats btrfs chromium postgres */
import { type Browser } from 'playwright-core';
import { violations } from '../../e2e/dashboard/accessibility';
import { launchBrowser } from '../../tools/browser';
import { Tunnels } from '../failover/tunnels';
import { START_MS } from '../servers-lab';
import { BrowserUser } from './browser-user';
import { DISK, VolumeLab } from './volume-lab';

const api = '/kubernetes/apis/servers.nestor.dev/v1alpha1';
const volumePage = '/volumes?claim=default/orders';
const usage = '/api/history/metrics?kind=PersistentVolumeClaim&namespace=default&since=1h';

jest.setTimeout(2 * START_MS);

describe('backups and volumes in the dashboard', () => {
  let lab: VolumeLab;
  let browser: Browser;
  let tunnels: Tunnels;
  let admin: BrowserUser;
  const signIn = (name: string, flags: string) =>
    BrowserUser.signIn({ servers: lab.servers, browser, tunnels }, name, flags);

  beforeAll(async () => {
    lab = await VolumeLab.create();
    await lab.addDisks(6);
    await lab.formCluster(`--replicated-volumes ${DISK} --logs`);
    await lab.importImage();
    await lab.startPod('orders', 'replicated');
    browser = await launchBrowser();
    tunnels = await Tunnels.from(lab.servers, 'host1');
    admin = await signIn('olga', '--role cluster-admin');
  });
  afterAll(async () => {
    await browser?.close();
    tunnels?.close();
    await lab?.servers.destroy();
  });

  it('takes a backup, restores a claim from it after a dry run, and brings that claim back after its deletion', async () => {
    const { dialog, page } = admin;
    await lab.inPod('orders', 'echo saved >/data/note');
    await admin.visit('/backups');
    await admin.press('Take a backup');
    const rows = page.locator('tbody tr');
    const formerCount = await rows.count();
    await admin.complete('Take a backup');
    await rows.nth(formerCount).waitFor();
    await admin.press('Restore');
    await dialog.getByLabel('Namespace or claim').fill('default/orders');
    await dialog.getByLabel('New name').fill('copy');
    await admin.press('Show plan', dialog);
    await dialog.getByRole('button', { name: 'Restore' }).or(dialog.getByRole('alert')).waitFor();
    expect(await dialog.textContent()).toMatch(/create +PersistentVolumeClaim default.copy/);
    await expect(lab.sh('kubectl get pvc copy')).rejects.toThrow('not found');
    await dialog.getByLabel('Type copy to confirm').fill('copy');
    await admin.complete('Restore');
    await lab.startPod('copy');
    expect(await lab.inPod('copy', 'cat /data/note')).toBe('saved');

    await lab.sh(`volume=$(kubectl get pvc copy -o jsonpath={.spec.volumeName})
        kubectl delete pod,pvc copy; kubectl wait pv/$volume --for delete --timeout 60s`);
    await admin.visit('/volumes?claim=default/copy');
    await admin.press('Bring back');
    await admin.press('Show plan', dialog);
    await dialog.getByLabel('Type copy to confirm').fill('copy');
    await admin.complete('Bring back');
    await lab.startPod('copy');
    expect(await lab.inPod('copy', 'cat /data/note')).toBe('saved');
  });

  it('refuses a viewer and another team', async () => {
    await lab.sh(`nestor team add blog
        kubectl create clusterrole dashboard --verb get,post --non-resource-url /nestor/v1/dashboard
        kubectl create clusterrolebinding dashboard --clusterrole dashboard --serviceaccount nestor-users:vera`);
    const viewer = await signIn('vera', '--role view');
    await viewer.visit(volumePage);
    await viewer.press('Take a snapshot (You are not allowed');
    await viewer.dialog.getByText('create volumes/snapshot').waitFor();
    expect(await viewer.request(usage)).toMatchObject({ status: 200 });

    const neighbour = await signIn('bob', '--role edit --namespace blog');
    await neighbour.visit('/volumes');
    await neighbour.page.getByText('No volumes').waitFor();
    for (const path of [volumePage, '/servers']) {
      await neighbour.visit(path);
      await neighbour.page.getByRole('alert').getByText('You are not allowed').waitFor();
    }
    expect(await neighbour.request(usage)).toMatchObject({ status: 403 });
    for (const user of [viewer, neighbour]) {
      for (const path of ['backups', 'backups/any/restore', 'namespaces/default/volumes/orders/rollback'])
        expect(await user.request(`${api}/${path}`, {})).toMatchObject({ status: 403 });
      await user.page.close();
    }
  });

  it.each([
    ['en', 1440],
    ['zh', 390],
  ])('is accessible in the language %s, at a width of %d', async (locale, width) => {
    const storageState = await admin.page.context().storageState();
    const page = await browser.newPage({
      ignoreHTTPSErrors: true,
      storageState,
      locale,
      viewport: { width, height: 900 },
    });
    const contents = {
      '/': '.safety .success',
      '/servers': '.meter',
      '/backups': '.card',
      '/volumes': 'td',
      [volumePage]: 'canvas',
    };
    for (const [path, selector] of Object.entries(contents)) {
      await page.goto(new URL(path, admin.page.url()).href);
      await page.locator(`html[lang^=${locale}] main ${selector}`).first().waitFor();
      expect([path, await violations(page)]).toEqual([path, []]);
    }
    await page.close();
  });
});
