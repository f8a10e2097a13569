/** @needs chromium postgres */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Page } from 'playwright-core';
import type { ReleaseStatus } from '#compose/releases';
import { eventually } from '../../tools/eventually';
import { onlyInLongRun } from '../../tools/run-settings';
import { violations } from './accessibility';
import { DashboardLab } from './dashboard';

/** How `up` ends when it has deployed a domain on a cluster without a CA. */
const lacksCertificate = { code: 3 };

const template = (app: string, spec = '') =>
  `{ metadata: { labels: { app: ${app} } }, spec: { containers: [{ name: main, image: nginx }] ${spec} } }`;

const objects = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec: { replicas: 2, selector: { matchLabels: { app: web } }, template: ${template('web')} }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: cache }
spec: { selector: { matchLabels: { app: cache } }, template: ${template('cache', ', volumes: [{ name: data, emptyDir: {} }]')} }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: agent }
spec: { selector: { matchLabels: { app: agent } }, template: ${template('agent')} }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: web }
spec: { minAvailable: 2, selector: { matchLabels: { app: web } } }
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: backup }
spec: { schedule: 0 0 1 1 *, jobTemplate: { spec: { template: { spec: { restartPolicy: Never, containers: [{ name: main, image: x }] } } } } }
`;

describe('actions of the dashboard', () => {
  let lab: DashboardLab;
  let page: Page;
  beforeAll(async () => {
    lab = await DashboardLab.start();
    await lab.cluster.kubectlWith(objects, 'apply', '-f', '-');
    for (const name of ['deployment/web', 'deployment/cache', 'daemonset/agent'])
      await lab.cluster.kubectl('rollout', 'status', name, '--timeout=60s');
    page = await lab.open();
  });
  afterAll(() => lab.stop());
  afterEach(() => expect(lab.problems.splice(0)).toEqual([]));

  const visit = (path: string) => lab.navigate(page, path);
  const button = (name: string) => page.getByRole('main').getByRole('button', { name, exact: true });
  const inDialog = (name: string) => page.getByRole('dialog').getByRole('button', { name, exact: true });
  /** Opens a dialog with the keyboard. */
  const open = async (name: string): Promise<void> => {
    await button(name).focus();
    await page.keyboard.press('Enter');
    await page.getByRole('dialog').waitFor();
  };
  const valueOf = (object: string, path: string) => lab.cluster.kubectl('get', object, '-o', `jsonpath={${path}}`);
  const until = (object: string, path: string, expected: unknown) =>
    eventually(async () => expect(await valueOf(object, path)).toEqual(expected));

  onlyInLongRun(() => {
    it('rolls a Compose project back for a member of its team, and refuses a viewer and another team', async () => {
      const { cluster } = lab;
      const file = join(cluster.home, 'compose.json');
      const path = '/compose/shop/shop';
      // With another data directory, the cluster counts as remote.
      const remote = ['--kubeconfig', cluster.kubeconfig, '--data-dir', join(cluster.home, 'none')];
      const signIn = async (team: string, role: string): Promise<Page> => {
        await cluster.kubectl('create', '-n', team, 'serviceaccount', role);
        await cluster.kubectl(
          'create',
          '-n',
          team,
          'rolebinding',
          role,
          `--clusterrole=${role}`,
          `--serviceaccount=${team}:${role}`,
        );
        return lab.openAs((await cluster.kubectl('create', '-n', team, 'token', role)).trim(), path);
      };
      const post = (user: Page, action: string, body: object) =>
        user.evaluate<string>(`(async () => {
        const headers = { 'x-csrf-token': (await (await fetch('/api/session')).json()).csrfToken, 'content-type': 'application/json' };
        return (await fetch('/api${path}/${action}', { method: 'POST', headers, body: '${JSON.stringify(body)}' })).text();
      })()`);
      const readImages = () => cluster.kubectl('get', '-n', 'shop', 'deployment,job', '-o', 'jsonpath={..image}');
      for (const team of ['shop', 'blog']) await cluster.nestor('team', 'add', team, '--domain', `${team}.test`);
      for (const image of ['shop:1', 'shop:2']) {
        const depends_on = { migrate: { condition: 'service_completed_successfully' } };
        const web = {
          image,
          depends_on,
          environment: { KEY: image },
          pre_stop: [{ command: 'true' }],
          'x-nestor': { domain: 'shop.test', port: 80 },
        };
        writeFileSync(file, JSON.stringify({ name: 'shop', services: { migrate: { image }, web } }));
        await expect(cluster.nestor('compose', '-f', file, 'up', ...remote)).rejects.toMatchObject(lacksCertificate);
      }
      rmSync(file);

      const [member, viewer, stranger] = await Promise.all([
        signIn('shop', 'edit'),
        signIn('shop', 'view'),
        signIn('blog', 'edit'),
      ]);
      const first = { name: /#1 up.*web: shop:1/ };
      await viewer.getByRole('row', first).getByRole('button', { name: 'You are not allowed' }).waitFor();
      await stranger.getByText(/cannot list resource/).waitFor();
      for (const user of [viewer, stranger]) {
        expect(await post(user, 'rollback', { release: 1 })).toMatch(/"error":.*is forbidden/);
        expect(await post(user, 'restart', {})).toMatch(/"error":.*is forbidden/);
        expect(await post(user, 'set-variable', { service: 'web', name: 'KEY', value: '' })).toMatch(
          /"error":.*is forbidden/,
        );
      }
      expect(await post(member, 'restart', { dryrun: true })).toContain('BadRequest');
      expect(await post(member, 'rollback', { release: 1, jobs: 'false' })).toContain('BadRequest');
      expect(await post(member, 'restart', { dryRun: true })).toContain('web restarts, and keeps serving');
      const [, planDigest] = /"planDigest":"(.+?)"/.exec(await post(member, 'rollback', { release: 2, dryRun: true }))!;
      await member.getByRole('link', { name: 'shop.test' }).waitFor();
      for (const user of [member, stranger]) expect(await violations(user)).toEqual([]);
      await member.getByRole('row', { name: /#2 up.*Current.*Apply again/ }).waitFor();
      await member.getByRole('row', first).getByRole('button', { name: 'Roll back to this' }).click();
      const dialog = member.getByRole('dialog');
      await dialog.getByText('web is replaced with shop:1 instead of shop:2, and keeps serving').waitFor();
      expect(await readImages()).toBe('shop:2 shop:2');
      await dialog.getByLabel('Type shop to confirm').fill('shop');
      await dialog.getByRole('button', { name: 'Roll back' }).click();
      await dialog.getByText('Done', { exact: true }).waitFor();
      expect(await dialog.getByRole('log').textContent()).toMatch(/migrate has completed\nService web updated/);
      // That plan was made before the rollback, and changed nothing.
      expect(await post(member, 'rollback', { release: 2, planDigest })).toMatch(
        /"changedPlan":.*replaced with shop:2/,
      );
      expect(await readImages()).toBe('shop:1 shop:1');
      await viewer.getByRole('row', { name: /#3 rollback 1.*serviceaccount:shop:edit/ }).waitFor();

      await member.keyboard.press('Escape');
      await member.getByRole('row', { name: '#2 up' }).getByRole('button').click();
      await dialog.getByLabel('services that run once').uncheck();
      await dialog.getByRole('button', { name: 'Show plan' }).click();
      await dialog.getByLabel('Type shop to confirm').fill('shop');
      await dialog.getByRole('button', { name: 'Roll back' }).click();
      await dialog.getByText('Done', { exact: true }).waitFor();
      expect(await readImages()).toBe('shop:2 shop:1');

      await member.keyboard.press('Escape');
      await member.getByRole('button', { name: 'Restart' }).click();
      await dialog.getByText('web restarts').waitFor();
      // The rollback skipped Jobs, so migrate still has the image of the release that was rolled back, and restart must skip it.
      expect(await dialog.getByRole('log').textContent()).not.toContain('migrate runs again');
      await dialog.getByLabel('Services').selectOption('web');
      await dialog.getByRole('button', { name: 'Show plan' }).click();
      await dialog.getByRole('button', { name: 'Restart' }).waitFor();
      expect(await dialog.getByRole('log').textContent()).toMatch(/^web restarts.*\nVolumes/);
      expect(await post(member, 'restart', { service: 'wob' })).toMatch(/"error":.*wob/);
      for (const user of [viewer, stranger]) await lab.navigate(user, '/');
      await viewer.getByRole('row', { name: /^shop shop.test .*#4 rollback 2/ }).waitFor();
      await stranger.getByRole('link', { name: 'Pods ready 0 of 0' }).waitFor();
      expect(await stranger.getByRole('region', { name: 'Compose projects' }).count()).toBe(0);
      await Promise.all([member, viewer, stranger].map((user) => user.context().close()));
      await cluster.nestor('compose', '-p', 'shop', 'down');
    });
  });

  it('lists a Compose project on the overview, and sets and removes a variable without showing its value', async () => {
    const { cluster } = lab;
    const file = join(cluster.home, 'wiki.json');
    const remote = ['--kubeconfig', cluster.kubeconfig, '--data-dir', join(cluster.home, 'none')];
    const web = {
      image: 'wiki',
      depends_on: { migrate: { condition: 'service_completed_successfully' } },
      environment: { KEY: 'old-password' },
      volumes: ['pages:/pages'],
      'x-nestor': { domain: 'wiki.test', port: 80 },
    };
    const services = { migrate: { image: 'wiki' }, web };
    writeFileSync(file, JSON.stringify({ name: 'wiki', services, volumes: { pages: {} } }));
    await expect(cluster.nestor('compose', '-f', file, 'up', ...remote)).rejects.toMatchObject(lacksCertificate);
    rmSync(file);
    await visit('/');
    const summary = page.getByRole('row', { name: /^wiki wiki.test Running #1 up.*Deployed/ });
    await summary.waitFor();
    expect(await violations(page)).toEqual([]);
    await summary.getByRole('link', { name: 'wiki', exact: true }).click();
    const rowOf = (section: string, name: RegExp) =>
      page.getByRole('region', { name: section }).getByRole('row', { name });
    await rowOf('Volumes', /^pages Bound/).waitFor();
    await rowOf('Jobs', /^migrate Completed/).waitFor();

    const dialog = page.getByRole('dialog');
    const deploy = async (plan: string): Promise<void> => {
      await inDialog('Show plan').click();
      await dialog.getByText(plan).waitFor();
      expect(await page.locator('body').innerText()).not.toContain('-password');
      await inDialog('Deploy').click();
      await dialog.getByText('Done', { exact: true }).waitFor();
      expect(await page.content()).not.toContain('-password');
      await page.keyboard.press('Escape');
    };
    const read = (object: string, path: string) =>
      cluster.kubectl('get', '-n', 'wiki', object, '-o', `jsonpath={${path}}`);
    await rowOf('Variables', /^web KEY /)
      .getByRole('button')
      .click();
    await dialog.getByLabel('Name').fill('TOKEN');
    await dialog.getByLabel('New value').fill('new-password\nsecond line');
    expect(await page.evaluate(`getComputedStyle(document.querySelector('dialog textarea')).webkitTextSecurity`)).toBe(
      'disc',
    );
    await deploy('added variable: TOKEN');
    const secret = await read('deployment/web', '..env[0].valueFrom.secretKeyRef.name');
    expect(atob(await read(`secret/${secret}`, '.data.TOKEN'))).toBe('new-password\nsecond line');
    await rowOf('Releases', /^#2 set web TOKEN.*Current/).waitFor();
    // A copy of the table gets an age that is wider than its heading, and as little room as long commits and images leave.
    const linesOfAge = await page.evaluate(`{
      const table = [...document.querySelectorAll('table')].find((one) => one.innerText.includes('#2 set web'));
      const copy = table.parentNode.appendChild(table.cloneNode(true));
      copy.style.width = '1px';
      const age = copy.querySelector('time');
      age.textContent = '2m32s';
      const lines = age.getClientRects().length;
      copy.remove();
      lines;
    }`);
    expect(linesOfAge).toBe(1);

    await rowOf('Variables', /^web KEY, TOKEN /)
      .getByRole('button')
      .click();
    await dialog.getByLabel('Name').fill('KEY');
    await dialog.getByRole('combobox', { name: 'Change' }).selectOption('remove');
    await deploy('removed variable: KEY');
    expect(await read('deployment/web', '..env[*].name')).toBe('TOKEN');

    await visit('/');
    await cluster.nestor('compose', '-p', 'wiki', 'stop');
    await page.getByRole('row', { name: /^wiki wiki.test Stopped #3 unset web KEY/ }).waitFor();
    await cluster.nestor('compose', '-p', 'wiki', 'down', '--volumes');
  });

  // This cluster has no release controller, so the test installs the resource and writes the status.
  it('shows a release step by step, cancels it, and shows its failure', async () => {
    const { cluster } = lab;
    const apply = (object: object) => cluster.kubectlWith(JSON.stringify(object), 'apply', '-f', '-');
    const crd = 'crd/releases.compose.nestor.dev';
    await apply({
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: 'releases.compose.nestor.dev' },
      spec: {
        group: 'compose.nestor.dev',
        scope: 'Namespaced',
        names: { kind: 'Release', plural: 'releases' },
        versions: [
          {
            name: 'v1alpha1',
            served: true,
            storage: true,
            schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
          },
        ],
      },
    });
    await cluster.kubectl('wait', '--for=condition=Established', crd);
    const git = { commit: '0123456789abcdef', subject: 'Add a search', isDirty: true };
    const author = { username: 'system:serviceaccount:nestor-users:ann', groups: [] };
    const report = (name: string, status: ReleaseStatus) =>
      apply({
        apiVersion: 'compose.nestor.dev/v1alpha1',
        kind: 'Release',
        metadata: { name },
        spec: { project: 'forum', command: `up ${name}`, contentDigest: '', git, author },
        status,
      });
    const steps = [
      { action: 'start', service: 'migrate', state: 'Done' },
      { action: 'start', service: 'web', state: 'Running' },
      { action: 'finish', state: 'Waiting' },
    ] as const;
    const rollout = { startedAt: '', replaced: [], steps };
    await report('web', { phase: 'Running', number: 7, rollout });
    await report('worker', { phase: 'Waiting', message: 'Waiting for release 7 of ann' });

    const admin = await lab.open('/compose/default/forum');
    const running = admin.getByRole('region', { name: 'Release: #7 up web' });
    await running.getByText('0123456 Add a search (with uncommitted changes)').waitFor();
    await running.getByText('ann', { exact: true }).waitFor();
    expect(await running.getByRole('listitem').allTextContents()).toEqual([
      'Done Start migrate',
      'Running Start web',
      'Waiting Switch the domains and clean up',
    ]);
    await admin.getByRole('region', { name: 'Release: up worker' }).getByText('Waiting for release 7 of ann').waitFor();
    expect(await violations(admin)).toEqual([]);

    await running.getByRole('button', { name: 'Cancel' }).click();
    await admin.getByRole('button', { name: 'Cancel the release' }).click();
    await until('release/web', '.spec.cancel', 'return');
    expect(await valueOf('release/worker', '.spec.cancel')).toBe('');
    const returning = { ...rollout, steps: [steps[1]] };
    await report('web', { phase: 'Returning', number: 7, rollout, returning });
    await running.getByRole('list', { name: 'Return to the last release' }).getByText('Running').waitFor();
    await report('web', {
      phase: 'Cancelled',
      number: 7,
      rollout,
      returnedTo: 6,
      failure: 'The release was cancelled.',
      snapshots: [{ claim: 'posts', snapshot: 'snapshot-1' }],
    });
    await admin.getByRole('dialog').getByText('Done', { exact: true }).waitFor();
    await admin.keyboard.press('Escape');
    const failed = admin.getByRole('region', { name: 'Cancelled release: #7 up web' });
    expect(await failed.textContent()).toMatch(
      /Cancelled, returned to #6.*was cancelled.*Not finished Start web.*posts snapshot-1/,
    );
    await admin.context().close();
    // The other tests' page has begun to watch Releases too, and the browser would log the end of that watch as an error.
    const shown = page.url();
    await page.goto('about:blank');
    await cluster.kubectl('delete', crd);
    await page.goto(shown);
    await page.getByRole('main').waitFor();
  });

  it('scales with the keyboard', async () => {
    await visit('/resources/deployments.apps/default/web');
    await open('Scale');
    const replicas = page.getByLabel('Replicas');
    await replicas.waitFor();
    expect(await replicas.inputValue()).toBe('2');
    expect(await violations(page)).toEqual([]);
    await replicas.fill('3');
    await page.keyboard.press('Enter');
    await page.getByText('web now has 3 replicas to run.').waitFor();
    await until('deployment/web', '.status.readyReplicas', '3');
  });

  it('restarts, pauses and resumes', async () => {
    await open('Restart');
    await inDialog('Restart').click();
    await page.getByText('The pods of web are being replaced.').waitFor();
    const restartedAt = '.spec.template.metadata.annotations.kubectl\\.kubernetes\\.io/restartedAt';
    await until('deployment/web', restartedAt, expect.stringMatching(/^\d{4}-/));
    await button('Pause rollout').click();
    await button('Resume rollout').waitFor();
    expect(await valueOf('deployment/web', '.spec.paused')).toBe('true');
    await button('Resume rollout').click();
    await button('Pause rollout').waitFor();
  });

  it('compares revisions and rolls back', async () => {
    await lab.cluster.kubectl('set', 'image', 'deployment/web', 'main=nginx:broken');
    await open('Roll back');
    const difference = page.getByRole('region', { name: /What changes/ });
    await difference.getByText(/removed:.*image: nginx:broken/).waitFor();
    await difference.getByText(/added:.*image: nginx/).waitFor();
    expect(await violations(page)).toEqual([]);
    await inDialog('Roll back').click();
    await page.getByText(/web returns to revision/).waitFor();
    await until('deployment/web', '.spec.template.spec.containers[0].image', 'nginx');
    await lab.cluster.kubectl('rollout', 'status', 'deployment/web', '--timeout=60s');
  });

  it('shows the timeline of a rollback to a user with a role in one namespace, and no timeline of another', async () => {
    const viewer = await lab.openAs(
      await lab.serviceAccount('follower', 'view'),
      '/resources/deployments.apps/default/web',
    );
    await viewer.getByRole('tab', { name: 'Timeline' }).click();
    await viewer.getByText(/^Revision \d+ was rolled out in/).waitFor();
    await viewer.getByText(/returns to an earlier pod template/).waitFor();
    await lab.navigate(viewer, '/resources/daemonsets.apps/default/agent/timeline');
    const steps = viewer.getByRole('region', { name: 'Steps' });
    for (const name of ['DaemonSet controller', 'scheduler', 'node agent'])
      await steps.getByRole('cell', { name }).first().waitFor();
    expect(await violations(viewer)).toEqual([]);
    const statusOf = (path: string) => viewer.evaluate(`fetch('/api/timeline/${path}').then(({ status }) => status)`);
    expect(await statusOf('kube-system/Deployment/web')).toBe(403);
    expect(await statusOf('default/Secret/web')).toBe(400);
    await viewer.context().close();
  });

  it("shows a workload's autoscaler, and warns before scaling by hand", async () => {
    await lab.cluster.kubectl('autoscale', 'deployment/cache', '--name=elastic', '--min=1', '--max=4');
    await visit('/resources/deployments.apps/default/cache');
    const card = page.getByRole('region', { name: 'Autoscaler' });
    await card.getByRole('link', { name: 'elastic' }).waitFor();
    await card.getByText('1–4').waitFor();
    const warning = page.getByRole('dialog').getByText(/elastic will override this number, with one from 1 to 4/);
    await open('Scale');
    await warning.waitFor();
    await page.getByRole('dialog').getByLabel('Replicas').fill('0');
    await page.getByText(/elastic stops until you scale up again/).waitFor();
    await page.keyboard.press('Escape');
    await visit('/resources/deployments.apps?namespace=default&filter=cache');
    await page.getByRole('checkbox', { name: /cache/ }).check();
    await open('Scale');
    await warning.waitFor();
    await page.keyboard.press('Escape');
    await lab.cluster.kubectl('delete', 'hpa/elastic');
    await visit('/resources/deployments.apps/default/cache');
    await page.getByRole('region', { name: 'Events' }).waitFor();
    await card.waitFor({ state: 'detached' });
  });

  it('shows what prevents a drain, and evicts the pods as budgets allow', async () => {
    const node = await valueOf('nodes', '.items[0].metadata.name');
    await lab.cluster.kubectl('scale', 'deployment/web', '--replicas=2');
    await until('deployment/web', '.status.replicas', '2');
    await visit(`/resources/nodes/-/${node}`);
    await open('Drain');
    const row = (name: RegExp) => page.getByRole('dialog').getByRole('row', { name }).first();
    await row(/cache.*prevents the drain.*emptyDir/).waitFor();
    await row(/agent.*stays.*DaemonSet/).waitFor();
    await row(/web-.*is evicted.*the PodDisruptionBudget web allows no disruption/).waitFor();
    expect(await inDialog('Drain').isDisabled()).toBe(true);
    await page.getByLabel(/Evict pods with emptyDir volumes/).check();
    await inDialog('Drain').click();
    await row(/cache.*has gone/).waitFor();
    await row(/web-.*must wait.*needs 2 healthy pods/).waitFor();
    expect(await violations(page)).toEqual([]);
    await inDialog('Stop').click();
    await button('Uncordon').click();
    await button('Cordon').waitFor();
    expect(await valueOf(`node/${node}`, '.spec.unschedulable')).toBe('');
  });

  it('runs a CronJob now, suspends and resumes it', async () => {
    await visit('/resources/cronjobs.batch/default/backup');
    await open('Run now');
    const name = await page.getByLabel('Name of the Job').inputValue();
    await inDialog('Run now').click();
    await page.getByText(`The Job ${name} has started.`).waitFor();
    expect(await valueOf(`job/${name}`, '.metadata.ownerReferences[0].name')).toBe('backup');
    await button('Suspend').click();
    await button('Resume').waitFor();
    expect(await valueOf('cronjob/backup', '.spec.suspend')).toBe('true');
  });

  it('deletes an object and returns to the list', async () => {
    await visit('/resources/deployments.apps/default/cache');
    await open('Delete');
    await page.getByLabel('Objects that it owns').selectOption('Keep them');
    await inDialog('Delete').click();
    await page.getByRole('heading', { level: 1, name: 'Deployments' }).waitFor();
    const left = await lab.cluster.kubectl('get', 'deployments,replicasets', '-l', 'app=cache', '-o', 'name');
    expect(left.trim()).toMatch(/^replicaset\.apps\/cache-\w+$/);
  });

  it('deletes several objects that are chosen with the keyboard', async () => {
    for (const name of ['old-1', 'old-2', 'old-3']) await lab.cluster.kubectl('create', 'configmap', name);
    await visit('/resources/configmaps?namespace=default&filter=old');
    const table = page.getByRole('grid');
    await table.getByRole('row', { name: /old-3/ }).waitFor();
    await table.focus();
    await page.keyboard.press('Space');
    await page.keyboard.press('Shift+ArrowDown');
    await page.getByText('2 selected').waitFor();
    expect(await violations(page)).toEqual([]);
    await open('Delete');
    await page.getByRole('dialog', { name: 'Delete 2 ConfigMaps' }).getByText('default/old-2').waitFor();
    expect(await violations(page)).toEqual([]);
    await inDialog('Delete').click();
    await page.getByText('2 of 2 done, 0 failed').waitFor();
    await inDialog('Close').last().click();
    await table.getByRole('row', { name: /old-2/ }).waitFor({ state: 'detached' });
    expect(await lab.cluster.kubectl('get', 'configmap', 'old-3', '-o', 'name')).toContain('old-3');
  });

  it('shows for each object why an action was refused', async () => {
    const token = await lab.serviceAccount('visitor', 'view');
    const visitor = await lab.openAs(token, '/resources/deployments.apps?namespace=default');
    await visitor.getByRole('checkbox', { name: 'Select web' }).click();
    await visitor.getByRole('button', { name: 'Restart' }).click();
    const dialog = visitor.getByRole('dialog');
    await dialog.getByRole('button', { name: 'Restart' }).click();
    await dialog.getByRole('row', { name: /default\/web Not allowed.*cannot patch resource/ }).waitFor();
    await visitor.context().close();
  });

  it('creates a Secret with a pasted certificate, in the namespace of the top menu', async () => {
    const certificate = '-----BEGIN CERTIFICATE-----\nMIIB+/Zz\nc2VjcmV0MTI=\n-----END CERTIFICATE-----\n';
    const chooseNamespace = async (name: string): Promise<void> => {
      await page.locator('#namespace').click();
      await page.getByRole('option', { name, exact: true }).click();
    };
    await visit('/create?what=secret');
    await page.getByLabel('Name', { exact: true }).fill('pasted');
    await page.getByLabel('Data').fill('A=1\n\nA=2');
    await button('Create').click();
    await page.getByText('Line 3: this key already has a value').waitFor();
    await page.getByLabel('Data').fill(`tls.crt=${certificate}# note\nexport B = "2"`);
    await chooseNamespace('kube-public');
    await button('Create').click();
    await page.waitForURL(/secrets\/kube-public\/pasted/);
    await chooseNamespace('All namespaces');
    const data = await lab.cluster.kubectl('get', '-n', 'kube-public', 'secret/pasted', '-o', 'jsonpath={.data}');
    expect(JSON.parse(data)).toEqual({ 'tls.crt': btoa(certificate), B: btoa('2') });
  });

  it("refuses a plain value in the data of a Secret's YAML, and stores it from stringData", async () => {
    await lab.cluster.kubectl('create', 'secret', 'generic', 'login', '--from-literal=password=old');
    await visit('/resources/secrets/default/login/yaml');
    const review = async (field: string): Promise<void> => {
      const secret = `{ apiVersion: v1, kind: Secret, metadata: { name: login, namespace: default },\n${field}: { password: newpassword1 } }`;
      await page.locator('.cm-content').fill(secret);
      await button('Review changes').click();
    };
    await review('data');
    await page.getByRole('alert').getByText('Line 2: data.password This is not the base64 of a text').waitFor();
    await review('stringData');
    await inDialog('Apply').click();
    await until('secret/login', '.data.password', btoa('newpassword1'));
  });

  it('explains which permission is missing', async () => {
    const token = await lab.serviceAccount('reader', 'view');
    const reader = await lab.openAs(token, '/resources/deployments.apps/default/web');
    await reader.getByRole('button', { name: /^Scale \(You are not allowed/ }).click();
    await reader.getByText('It needs the permission to patch deployments/scale in the namespace default.').waitFor();
    await reader.keyboard.press('Escape');
    await reader.getByRole('tab', { name: 'Port forwarding' }).click();
    await reader.getByLabel('Port of the pod').fill('80');
    await reader.keyboard.press('Enter');
    await reader
      .getByRole('alert')
      .getByText(/cannot \w+ resource "pods\/portforward"/)
      .waitFor();
    await reader.context().close();
  });
});
