/** @needs root chromium postgres */
import { type Page } from 'playwright-core';
import { eventually } from '../../tools/eventually';
import { container } from '../../tools/pod-lab';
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

/** Shows the cookies that it gets, and tries to set its own and the dashboard's. It replies to the first message of a WebSocket. */
const server = `require('http').createServer((request, response) => {
  response.setHeader('set-cookie', ['cart=3', '__Host-nestor-session-x=1; Secure; Path=/']);
  response.end('cookies: [' + (request.headers.cookie ?? '') + ']');
}).on('upgrade', (request, socket) => {
  const key = request.headers['sec-websocket-key'] + '258EAFA5-E914-47DA-95CA-C5AB0DC85B11';
  const accept = require('crypto').createHash('sha1').update(key).digest('base64');
  socket.write('HTTP/1.1 101 OK\\r\\nConnection: Upgrade\\r\\nUpgrade: websocket\\r\\nSec-WebSocket-Accept: ' + accept + '\\r\\n\\r\\n');
  socket.on('error', () => {}).once('data', () => socket.write(Buffer.of(0x81, 2, 104, 105)));
}).listen(8080)`;

const pod = (name: string, main: object) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: { terminationGracePeriodSeconds: 0, containers: [main] },
});
const serving = { ports: [{ containerPort: 8080 }], readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 } };
const pods = [
  pod('shop', container('main', ['node', '-e', server], serving)),
  pod('crash', container('main', 'echo last words; exit 3')),
];

describe('logs, terminal, usage and YAML in the dashboard', () => {
  let lab: DashboardLab;
  let page: Page;
  beforeAll(async () => {
    lab = await DashboardLab.start({ runtime: 'native' });
    await lab.cluster.kubectlWith(
      JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [deployment, ...pods] }),
      'apply',
      '-f',
      '-',
    );
    await lab.cluster.kubectl('rollout', 'status', 'deployment/web', '--timeout=60s');
    page = await lab.open();
  });
  afterAll(() => lab.stop());
  afterEach(() => expect(lab.problems.splice(0)).toEqual([]));

  const visit = (tab: string) => lab.navigate(page, `/resources/${tab}`);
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
    const name = await lab.cluster.kubectl('get', 'pods', '-l', 'app=web', '-o', 'jsonpath={.items[0].metadata.name}');
    await visit(`pods/default/${name}/terminal`);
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
    // A new cluster has its first metrics after up to 30 s, and the page asks only every 15 s.
    await eventually(() => lab.cluster.kubectl('top', 'node', node), 60_000);
    await visit(`nodes/-/${node}/usage`);
    await page
      .getByRole('figure')
      .filter({ hasText: 'Memory' })
      .getByText(/[1-9].* [MG]iB/)
      .waitFor();
    expect(await violations(page)).toEqual([]);
  });

  it('shows CPU and memory in the list of pods', async () => {
    await visit('pods');
    await page.getByRole('row', { name: /shop.* \d+m [\d.]+ MiB/ }).waitFor();
  });

  it('shows the last run of a crashing container', async () => {
    await visit('pods/default/crash/logs');
    await page.getByText('last words').first().waitFor();
  });

  it("forwards a port to the session's browser alone, without the dashboard's cookie", async () => {
    await lab.cluster.kubectl('wait', '--for=condition=Ready', 'pod/shop', '--timeout=60s');
    await visit('pods/default/shop/ports');
    await button('Forward 8080').click();
    const url = await page.getByRole('link', { name: /^https:/ }).innerText();
    expect(new URL(url).origin).not.toBe(lab.url);
    const forwarded = await page.context().newPage();
    await forwarded.goto(url);
    await forwarded.reload();
    expect(await forwarded.locator('body').innerText()).toBe('cookies: [cart=3]');
    expect((await page.context().cookies()).map(({ name }) => name)).not.toContain('__Host-nestor-session-x');
    const reply = await forwarded.evaluate(
      (address) =>
        new Promise((resolve) => {
          const socket = new WebSocket(address);
          socket.onopen = () => socket.send('hello');
          socket.onmessage = ({ data }) => resolve(data);
          socket.onerror = () => resolve('refused');
        }),
      url.replace('https', 'wss'),
    );
    expect(reply).toBe('hi');
    const statusWithout = await forwarded.evaluate(async () => (await fetch('/', { credentials: 'omit' })).status);
    expect(statusWithout).toBe(403);
    await button('Stop').click();
    await button('Stop').waitFor({ state: 'detached' });
    await expect(forwarded.reload()).rejects.toThrow('net::ERR_');
    await forwarded.close();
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
