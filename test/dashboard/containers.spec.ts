import { type Page } from 'playwright-core';
import { container } from '../tools/pod-lab';
import { describeWith } from '../tools/requirements';
import { violations } from './accessibility';
import { DashboardLab } from './dashboard';

const markup = '<img src=x onerror="document.title=1">';
const output = `printf '%s\\033[31m red\\033[0m\\007\\n' '${markup}'; i=0; while :; do i=$((i+1)); echo line $i; sleep 0.2; done`;

const deployment = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web' },
  spec: {
    replicas: 1,
    selector: { matchLabels: { app: 'web' } },
    template: {
      metadata: { labels: { app: 'web' } },
      spec: { terminationGracePeriodSeconds: 0, containers: [container('main', output), container('side', output)] },
    },
  },
};

describeWith(['root', 'ip', 'nft', 'postgres', 'chromium'], 'logs, terminal, usage and YAML in the dashboard', () => {
  let lab: DashboardLab;
  let page: Page;
  beforeAll(async () => {
    lab = await DashboardLab.start({ runtime: 'native' });
    await lab.cluster.kubectlWith(JSON.stringify(deployment), 'apply', '-f', '-');
    await lab.cluster.kubectl('rollout', 'status', 'deployment/web', '--timeout=60s');
    page = await lab.open();
  });
  afterAll(() => lab.stop());
  afterEach(() => expect(lab.problems.splice(0)).toEqual([]));

  const visit = (tab: string) => page.goto(`${lab.url}/resources/${tab}`);
  const button = (name: string) => page.getByRole('button', { name, exact: true });

  it('follows the logs of all pods of a workload, as text', async () => {
    await visit('deployments.apps/default/web/logs');
    const lines = page.getByRole('region', { name: 'Logs of web' });
    await page.getByLabel('Search in the logs').fill('onerror');
    await lines.getByText(`${markup} red␇`).nth(1).waitFor();
    expect(await lines.locator('img').count()).toBe(0);
    await lab.cluster.kubectl('scale', 'deployment/web', '--replicas=2');
    await lines.getByText(`${markup} red␇`).nth(3).waitFor();
    await page.getByLabel('Search in the logs').fill('');
    await button('Pause').click();
    await page.getByRole('button', { name: /new lines/ }).waitFor();
    expect(await violations(page)).toEqual([]);
    const saved = page.waitForEvent('download');
    await button('Download').click();
    expect((await saved).suggestedFilename()).toBe('web.log');
  });

  it('runs a shell in a container', async () => {
    const pod = await lab.cluster.kubectl('get', 'pods', '-o', 'jsonpath={.items[0].metadata.name}');
    await visit(`pods/default/${pod}/terminal`);
    await page.getByText('Connected', { exact: true }).waitFor();
    await page.keyboard.type('echo $((6 * 7))-$(stty size | cut -d" " -f1)\n');
    await page
      .getByText(/^42-[1-9]\d$/)
      .first()
      .waitFor();
    expect(await violations(page)).toEqual([]);
    await page.keyboard.type('exit 3\n');
    await page.getByText('The shell has ended with exit code 3.').waitFor();
    await page.keyboard.press('Shift+Escape');
    await page.keyboard.press('Enter');
    await page.getByText('Connected', { exact: true }).waitFor();
  });

  it('shows the usage of a node', async () => {
    const node = await lab.cluster.kubectl('get', 'nodes', '-o', 'jsonpath={.items[0].metadata.name}');
    await visit(`nodes/-/${node}/usage`);
    await page
      .getByRole('figure')
      .filter({ hasText: 'Memory' })
      .getByText(/[1-9].* [MG]iB/)
      .waitFor();
    expect(await violations(page)).toEqual([]);
  });

  /** Replaces a line of the editor. */
  const write = async (line: RegExp, text: string): Promise<void> => {
    await page.locator('.cm-line').filter({ hasText: line }).first().click();
    await page.keyboard.press('Home');
    await page.keyboard.press('Shift+End');
    await page.keyboard.insertText(text);
  };

  it('shows refusals at their lines, and what a change does before it is applied', async () => {
    await visit('deployments.apps/default/web/yaml');
    await write(/replicas:/, 'replicas: -1');
    await button('Review changes').click();
    await page
      .getByRole('alert')
      .getByText(/spec.replicas.*must be greater than or equal to 0/)
      .waitFor();
    expect(await violations(page)).toEqual([]);
    await write(/replicas:/, 'replicas: 1 # enough');
    await page.keyboard.press('Enter');
    await page.keyboard.type('minReady');
    // The editor ignores Enter for a moment after the suggestions appear.
    await page.getByRole('option', { name: /minReadySeconds/ }).click();
    await page.keyboard.type('1');
    await button('Review changes').click();
    await page
      .getByRole('dialog')
      .getByText(/added:.*minReadySeconds: 1/)
      .waitFor();
  });

  it('brings the change together with the change of somebody else', async () => {
    await lab.cluster.kubectl('label', 'deployment/web', 'team=a');
    await button('Apply').click();
    await page.getByText(/kubectl-label changed it/).waitFor();
    await button('Add the other change to my text').click();
    await button('Review changes').click();
    await button('Apply').click();
    await page.getByText('Saved.').waitFor();
    await page.getByText('# enough').waitFor();
    const path = 'jsonpath={.spec.replicas} {.spec.minReadySeconds} {.metadata.labels.team}';
    expect(await lab.cluster.kubectl('get', 'deployment/web', '-o', path)).toBe('1 1 a');
  });
});
