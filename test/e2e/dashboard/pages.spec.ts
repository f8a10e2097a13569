/** @needs chromium postgres */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { type Page } from 'playwright-core';
import { eventually } from '../../tools/eventually';
import { violations } from './accessibility';
import { DashboardLab } from './dashboard';
import { describeTeamsAndDomains } from './teams-and-domains';

const tooLarge = 'The pod cannot be scheduled: it requests';
const hostile = '<img src=x onerror="document.title=\'hacked\'">';

const objects = `
apiVersion: v1
kind: Namespace
metadata: { name: shop }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: settings
  namespace: shop
  annotations: { note: ${JSON.stringify(hostile)} }
data: { page: ${JSON.stringify(`${hostile}\u0007\u202e`)} }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, namespace: shop }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec: { containers: [{ name: web, image: nginx, envFrom: [{ configMapRef: { name: settings } }] }] }
---
apiVersion: v1
kind: Service
metadata: { name: front, namespace: shop }
spec: { selector: { app: web }, ports: [{ port: 80 }] }
---
apiVersion: v1
kind: Pod
metadata: { name: huge, namespace: shop }
spec: { containers: [{ name: main, image: nginx, resources: { requests: { cpu: "5000" } } }] }
---
apiVersion: v1
kind: Pod
metadata: { name: speaker, namespace: shop }
spec: { restartPolicy: Never, containers: [{ name: main, image: busybox, command: [echo, "ERROR timeout <b>bold</b>"] }] }
`;

const crd = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: widgets.example.com }
spec:
  group: example.com
  scope: Namespaced
  names: { plural: widgets, singular: widget, kind: Widget }
  versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }]
`;
const widget = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'clock', namespace: 'shop' } };

/** A revision of a release, as Helm stores it. */
function helmSecret(version: number, status: string): object {
  const release = { chart: { metadata: { name: 'store', version: `0.${version}.0` } }, config: { replicas: version } };
  const labels = { owner: 'helm', name: 'store', version: String(version), status };
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    type: 'helm.sh/release.v1',
    metadata: { name: `sh.helm.release.v1.store.v${version}`, namespace: 'shop', labels },
    stringData: { release: gzipSync(JSON.stringify(release)).toString('base64') },
  };
}

describe('the pages of the dashboard', () => {
  let lab: DashboardLab;
  let page: Page;
  beforeAll(async () => {
    lab = await DashboardLab.start({ env: { FAIR_SHARES: 'true' } });
    await lab.cluster.kubectlWith(objects, 'apply', '-f', '-');
    const secrets = { apiVersion: 'v1', kind: 'List', items: [helmSecret(1, 'superseded'), helmSecret(2, 'deployed')] };
    await lab.cluster.kubectlWith(JSON.stringify(secrets), 'create', '-f', '-');
    page = await lab.open();
  });
  afterAll(() => lab.stop());
  afterEach(() => expect(lab.problems.splice(0)).toEqual([]));

  const visit = (path: string) => page.goto(lab.url + path);
  const open = (path: string) => lab.navigate(page, path);
  const follow = (name: string, from = page) => from.getByRole('link', { name, exact: true }).first().click();
  const heading = (name: string | RegExp) => page.getByRole('heading', { level: 1, name });

  /** Checks a text on the page Create. */
  const check = async (text: string): Promise<void> => {
    await follow('Create');
    await page.getByRole('tab', { name: 'YAML' }).click();
    await page.locator('.cm-content').click();
    await page.keyboard.insertText(text);
    await page.getByRole('button', { name: 'Check' }).click();
  };
  const confirm = () => page.getByRole('dialog').getByRole('button', { name: 'Create' }).click();

  it('says on the overview which pod has a problem, and why', async () => {
    await page.getByRole('link', { name: 'huge' }).waitFor();
    const cause = page.getByRole('listitem').filter({ hasText: tooLarge });
    await cause.getByText('Insufficient cpu').waitFor();
    await cause.getByText('Lower the request').waitFor();
    expect(await page.getByText('could not be read').count()).toBe(0);
  });

  it('shows the fair shares of the teams on the overview', async () => {
    const shares = page.getByRole('region', { name: 'Fair shares' });
    await shares.getByRole('heading', { name: 'shop weight 1' }).waitFor();
    await shares.getByText('1 pod waits').waitFor();
  });

  it('can be used with the keyboard alone', async () => {
    await page.keyboard.press('g');
    await page.keyboard.press('p');
    const table = page.getByRole('grid', { name: 'Pods' });
    await table.getByRole('row', { name: /web-/ }).first().waitFor();
    await page.keyboard.press('f');
    await page.keyboard.type('huge');
    await table.getByRole('row', { name: /web-/ }).first().waitFor({ state: 'detached' });
    await table.focus();
    await page.keyboard.press('End');
    await page.keyboard.press('Enter');
    await heading('huge').waitFor();
    await page.getByRole('region', { name: 'What is wrong' }).getByText(tooLarge).waitFor();
    await page.keyboard.press('/');
    await page.keyboard.type('front service');
    await page.getByRole('option', { name: /front/ }).waitFor();
    await page.keyboard.press('Enter');
    await heading('front').waitFor();
    await page.keyboard.press('?');
    await page.getByRole('dialog', { name: 'Keyboard' }).waitFor();
    await page.keyboard.press('Escape');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
  });

  it('follows changes in a table', async () => {
    await follow('Deployments');
    await page.getByRole('row', { name: /web.*2\/2/ }).waitFor();
    await lab.cluster.kubectl('--namespace', 'shop', 'scale', 'deployment/web', '--replicas=3');
    await page.getByRole('row', { name: /web.*3\/3/ }).waitFor();
  });

  it('links a Deployment with its Service, pods and configuration', async () => {
    await open('/resources/deployments.apps/shop/web');
    const related = page.getByRole('region', { name: 'Related objects' });
    for (const name of ['front', /^web-\w+-\w+$/, 'settings']) {
      await related.getByRole('link', { name, exact: true }).first().waitFor();
    }
  });

  it('shows the endpoints of a Service, and draws it on the map', async () => {
    await open('/resources/services/shop/front');
    await page
      .getByRole('region', { name: 'Endpoints' })
      .getByRole('row', { name: /80\/TCP Ready web-/ })
      .first()
      .waitFor();
    expect(await violations(page)).toEqual([]);
    await open('/map?namespace=shop');
    await page
      .getByRole('listitem')
      .filter({ hasText: 'leads to Deployment web' })
      .getByRole('link', { name: 'front' })
      .waitFor();
  });

  it('shows a Compose project, and opens logs from rows', async () => {
    const file = join(lab.cluster.home, 'compose.json');
    const services = { db: { image: 'postgres' }, site: { image: 'nginx', ports: ['18080:80'], depends_on: ['db'] } };
    writeFileSync(file, JSON.stringify({ name: 'blog', services }));
    await lab.cluster.nestor('compose', '-f', file, 'up');
    await follow('Compose projects');
    const site = page.getByRole('row', { name: 'site Running 18080→80/tcp db' });
    await site.getByRole('link', { name: 'Open a shell' }).waitFor();
    await site.getByRole('link', { name: 'Show logs' }).click();
    await page.getByRole('tab', { name: 'Logs', selected: true }).waitFor();
    await follow('Pods');
    await page
      .getByRole('row', { name: /speaker/ })
      .getByRole('link', { name: 'Show logs' })
      .click();
    await page.getByText('ERROR timeout').waitFor();
    expect(await page.locator('.brand-cluster').textContent()).toMatch(/^nestor/);
    await lab.cluster.kubectl('delete', 'namespace', 'blog');
    rmSync(file);
  });

  it('shows the values and the history of a Helm release', async () => {
    await follow('Helm releases');
    await page
      .getByRole('row', { name: /store shop #2 deployed store-0.2.0/ })
      .getByRole('link')
      .click();
    await page.getByRole('tab', { name: 'Values' }).click();
    await page.getByText(/removed:.*replicas: 1/).waitFor();
    await page.getByRole('tab', { name: 'History' }).click();
    await page.getByRole('row', { name: /Revision 1 superseded store-0.1.0/ }).waitFor();
  });

  it('creates a namespace, a CRD and its object from one text, and links the object with what it owns', async () => {
    const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'workshop' } };
    const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'smith', namespace: 'workshop' } };
    await check(
      `${crd}---\n${JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [namespace, account, widget] })}`,
    );
    await confirm();
    await heading('clock').waitFor();

    const uid = await lab.cluster.kubectl(
      '--namespace',
      'shop',
      'get',
      'widget/clock',
      '-o',
      'jsonpath={.metadata.uid}',
    );
    const owner = { apiVersion: 'example.com/v1', kind: 'Widget', name: 'clock', uid };
    const part = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'gear', namespace: 'shop', ownerReferences: [owner] },
    };
    await lab.cluster.kubectlWith(JSON.stringify(part), 'apply', '-f', '-');
    await visit('/resources/widgets.example.com/shop/clock');
    const related = page.getByRole('region', { name: 'Related objects' });
    await related.getByRole('link', { name: 'gear' }).click();
    await heading('gear').waitFor();
    await related.getByRole('link', { name: 'clock' }).waitFor();
  });

  it('shows text of the cluster as text', async () => {
    await open('/resources/configmaps/shop/settings');
    await page.getByText(hostile).nth(1).waitFor();
    expect(await page.title()).toContain('settings');
    expect(await page.locator('main img').count()).toBe(0);
  });

  it('finds lines in the logs of a pod that is gone', async () => {
    await follow('Logs');
    await page.getByRole('link', { name: 'speaker' }).waitFor();
    await lab.cluster.kubectl('--namespace', 'shop', 'delete', 'pod', 'speaker');
    await page.getByRole('searchbox').fill('timeout level:error');
    await page.keyboard.press('Enter');
    await page.getByText('ERROR timeout <b>bold</b>').waitFor();
  });

  it('adds new lines to the logs while it follows them', async () => {
    await page.getByRole('button', { name: 'Follow' }).click();
    const lines = page.getByRole('region', { name: 'New lines, the latest last' });
    await lines.getByText('ERROR timeout <b>bold</b>').waitFor();
    const command = ['--restart=Never', '--image=busybox', '--command', '--', 'echo', 'ERROR timeout again'];
    await lab.cluster.kubectl('--namespace', 'shop', 'run', 'caller', ...command);
    await lines.getByText('ERROR timeout again').waitFor();
  });

  it('says who changed which fields', async () => {
    await lab.cluster.kubectl('--namespace', 'shop', 'scale', 'deployment/web', '--replicas=4');
    const change = page.getByRole('listitem').filter({ hasText: 'spec.replicas' });
    // The page shows what was stored when it was opened.
    await eventually(async () => {
      await visit('/resources/deployments.apps/shop/web/history');
      await change.getByText('kubernetes-admin').first().waitFor({ timeout: 5_000 });
    }, 60_000);
  });

  it('creates a Deployment with its Service from a form', async () => {
    await follow('Create');
    await page.getByRole('button', { name: 'Create', exact: true }).click();
    await page.getByText('This field is required').first().waitFor();
    await page.getByLabel('Name', { exact: true }).fill('Not valid');
    await page.getByLabel('Image').fill('nginx');
    await page.getByLabel('Port').fill('80');
    await page.getByLabel('Namespace', { exact: true }).fill('shop');
    await page.getByRole('button', { name: 'Create', exact: true }).click();
    await page.getByRole('alert').waitFor();
    await page.getByLabel('Name', { exact: true }).fill('made');
    await page.getByRole('button', { name: 'Create', exact: true }).click();
    await heading('made').waitFor();
    const related = page.getByRole('region', { name: 'Related objects' });
    await related.getByRole('listitem').filter({ hasText: 'Service' }).first().waitFor();
  });

  it('takes over the fields of another manager on request', async () => {
    await check(
      '{ apiVersion: v1, kind: ConfigMap, metadata: { name: settings, namespace: shop }, data: { page: mine } }',
    );
    await page.getByRole('button', { name: 'Take over the fields' }).click();
    await confirm();
    await page.getByRole('region', { name: 'Data' }).getByText('mine').waitFor();
  });

  it('starts a user in their namespace, and shows only what they may see', async () => {
    const reader = await lab.openAs(await lab.serviceAccount('reader', 'view'));
    await reader.getByRole('button', { name: 'Namespace: default' }).waitFor();
    await reader.getByText('Only what you may read was checked.').waitFor();
    const causes = await reader.evaluate(async () => (await fetch('/api/causes?namespace=shop')).json());
    expect(causes).toMatchObject({ items: [] });
    await follow('Pods', reader);
    await reader.getByText('No Pods').waitFor();
    await follow('Secrets', reader);
    await reader.getByText('You may not list Secrets here').waitFor();
    await reader.goto(`${lab.url}/resources/configmaps/shop/settings`);
    await reader.getByText('You may not see this ConfigMap').waitFor();
    await reader.context().close();
  });

  it('downloads no value of a Secret for the page of another object, or for the list of Secrets', async () => {
    const secret = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'applied', namespace: 'shop' },
      stringData: { password: 'hidden-value' },
    };
    await lab.cluster.kubectlWith(JSON.stringify(secret), 'apply', '-f', '-');
    for (const path of ['/resources/configmaps/shop/settings', '/resources/secrets']) {
      await page.goto('about:blank');
      const listed = page.waitForResponse(/\/v1\/(namespaces\/shop\/)?secrets\?/);
      await visit(path);
      const body = await (await listed).text();
      expect(body).toContain('"applied"');
      expect(body).not.toContain('hidden-value');
    }
  });

  it('signs out once, and lets another user sign in', async () => {
    const other = await lab.open();
    const ended: string[] = [];
    other.on('request', (request) => request.method() === 'DELETE' && ended.push(request.url()));
    await other.getByText(tooLarge).waitFor();
    await other.getByRole('button', { name: 'Account and settings' }).click();
    await other.getByRole('menuitem', { name: 'Sign out' }).click();
    await other.getByRole('textbox').fill(await lab.serviceAccount('successor', 'view'));
    await other.getByRole('button', { name: 'Sign in' }).click();
    await other.getByRole('button', { name: 'Namespace: default' }).waitFor();
    expect(ended).toHaveLength(1);
    await other.context().close();
    // Watches that ended with the session.
    expect(lab.problems.splice(0).filter((problem) => !problem.startsWith('WebSocket'))).toEqual([]);
  });

  type Role = Parameters<Page['getByRole']>[0];
  const overviewTableAndObject: Record<string, Role> = {
    '/': 'link',
    '/resources/pods': 'grid',
    '/resources/deployments.apps/shop/web': 'tablist',
  };
  const otherPages: Record<string, Role> = {
    '/create': 'tablist',
    '/map?namespace=shop': 'listitem',
    '/helm/shop/store/values': 'checkbox',
    '/kinds': 'searchbox',
    '/history': 'listitem',
    '/logs': 'searchbox',
  };

  it.each([
    ['a desktop', { width: 1440, height: 900 }, 'light' as const, overviewTableAndObject],
    ['a desktop, on the other pages', { width: 1440, height: 900 }, 'light' as const, otherPages],
    ['a phone', { width: 390, height: 844 }, 'dark' as const, overviewTableAndObject],
  ])('is accessible on %s', async (_, viewport, colorScheme, pages) => {
    await page.setViewportSize(viewport);
    await page.emulateMedia({ colorScheme });
    for (const [path, role] of Object.entries(pages)) {
      await open(path);
      await page.getByRole('main').getByRole(role).first().waitFor();
      expect([path, await violations(page)]).toEqual([path, []]);
    }
  });

  describeTeamsAndDomains(() => lab);
});
