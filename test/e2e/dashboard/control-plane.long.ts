/** @needs root nats postgres chromium */
import { readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Browser, type Page } from 'playwright-core';
import { type ClusterProblems, problemsPath } from '#diagnosis';
import { systemClock } from '#machinery';
import { LocalServer } from '#postgres';
import { silentLogger } from '#telemetry';
import { electedApps, ProcessCluster } from '../../processes/cluster/process-cluster';
import { launchBrowser } from '../../tools/browser';
import { eventually } from '../../tools/eventually';
import { freePorts } from '../../tools/free-ports';
import { violations } from './accessibility';
import { SHOWS_WITHIN_MS } from './control-plane-api';

describe('the page of the control plane, on a cluster of separate processes', () => {
  const directory = join(tmpdir(), `nestor-plane-postgres-${process.pid}`);
  const postgres = new LocalServer({ directory, clock: systemClock, logger: silentLogger() });
  let cluster: ProcessCluster;
  let browser: Browser;
  let page: Page;

  beforeAll(async () => {
    const { username } = await postgres.address();
    const [port] = await freePorts(1);
    const dashboard = {
      DATABASE_URL: `postgres://${username}@localhost/postgres?host=${directory}/socket`,
      LISTEN_ADDRESS: `127.0.0.1:${port}`,
    };
    const replicas = { ...Object.fromEntries(electedApps.map((app) => [app, 1])), scheduler: 2, dashboard: 1 };
    const options = { replicas, storeMembers: 3, brokers: 3, loadBalancer: true, oneByOne: true };
    cluster = await ProcessCluster.start({ ...options, env: { dashboard } });
    browser = await launchBrowser();
    const viewport = { width: 1440, height: 900 };
    page = await (await browser.newContext({ ignoreHTTPSErrors: true, locale: 'en', viewport })).newPage();
    await page.goto(`https://localhost:${port}/login`);
    await page.getByRole('textbox').fill(await createAdministrator());
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByRole('link', { name: 'Control plane' }).click();
  }, 300_000);
  afterAll(async () => {
    await browser?.close();
    await cluster?.stop();
    await postgres.stop();
    rmSync(directory, { recursive: true, force: true });
  });

  async function createAdministrator(): Promise<string> {
    await cluster.kubectl('create', 'serviceaccount', 'owner');
    const binding = ['--clusterrole=cluster-admin', '--serviceaccount=default:owner'];
    await cluster.kubectl('create', 'clusterrolebinding', 'owner', ...binding);
    return (await cluster.kubectl('create', 'token', 'owner')).trim();
  }

  const card = (name: string) => page.getByRole('article', { name, exact: true });
  const expectAllWorking = () => page.getByText(/^All \d+ services work$/).waitFor({ timeout: 90_000 });
  const silentIn = (name: string) => card(name).getByText('Does not respond');

  it('shows replicas, leaders, versions and traffic, and is accessible', async () => {
    await expectAllWorking();
    await cluster.kubectl('create', 'deployment', 'web', '--image=web:1', '--replicas=20');
    const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
    for (const [name, count] of Object.entries({ scheduler: 2, gateway: 2, 'node-agent': 2, 'load-balancer': 1 }))
      expect([name, await card(name).getByText(version, { exact: true }).count()]).toEqual([name, count]);
    expect(await card('scheduler').getByText('leader', { exact: true }).count()).toBe(1);
    expect(await card('store').getByText('leader', { exact: true }).count()).toBe(1);
    expect(await card('gateway').getByText('publishes').count()).toBe(1);
    expect(
      await page
        .getByRole('region', { name: 'Bus' })
        .getByText(/^NATS \d/)
        .count(),
    ).toBe(3);
    await card('scheduler')
      .getByText(/^Queue0Lag0Msg\/s[1-9]/)
      .waitFor();
    await page.getByText(/^[1-9][\d.]* writes\/s$/).waitFor();
    expect(await violations(page)).toEqual([]);
  });

  it.each([
    ['stopProcess', 'job-controller-0', 'job-controller'],
    ['kill', 'autoscaler-0', 'autoscaler'],
    ['pause', 'scheduler-0', 'scheduler'],
    ['kill', 'gateway-0', 'gateway'],
    ['pause', 'gateway-1', 'gateway'],
    ['pause', 'gateway-0', 'gateway'],
    ['kill', 'store-0', 'store'],
    ['pause', 'store-1', 'store'],
    ['kill', 'nats-1', '127.0.0.2'],
    ['pause', 'nats', '127.0.0.1'],
    ['stopProcess', 'node-agent-0', 'node-agent'],
    ['pause', 'node-agent-1', 'node-agent'],
    ['kill', 'load-balancer', 'load-balancer'],
  ] as const)(
    'shows within 15 s the fault %s of %s, and then its end',
    async (fault, name, service) => {
      await expectAllWorking();
      await Promise.all([silentIn(service).waitFor({ timeout: SHOWS_WITHIN_MS }), cluster[fault](name)]);
      expect(await silentIn(service).count()).toBe(1);
      if (fault === 'pause') cluster.cont(name);
      else await cluster.restart(name);
      await expectAllWorking();
    },
    200_000,
  );

  it('agrees with nestor status on a controller whose Lease has expired', async () => {
    await cluster.kill('cronjob-controller-0');
    await card('cronjob-controller').getByText('it last renewed its Lease').waitFor({ timeout: 60_000 });
    const { problems } = JSON.parse(await cluster.kubectl('get', '--raw', problemsPath)) as ClusterProblems;
    expect(problems.map(({ object }) => object.name)).toEqual(['cronjob-controller']);
    await cluster.restart('cronjob-controller-0');
    await expectAllWorking();
  }, 200_000);

  it('shows a store without a majority as down', async () => {
    await Promise.all(['store-0', 'store-1'].map(cluster.kill));
    await card('store').getByText('Down', { exact: true }).waitFor({ timeout: SHOWS_WITHIN_MS });
    expect(await silentIn('store').count()).toBe(2);
    await Promise.all(['store-0', 'store-1'].map((name) => cluster.restart(name)));
    await expectAllWorking();
  }, 200_000);

  it('shows the services on the bus as unknown without a broker', async () => {
    const brokers = ['nats', 'nats-1', 'nats-2'];
    await Promise.all(brokers.map(cluster.kill));
    await eventually(async () => {
      expect(await page.getByRole('region', { name: 'Bus' }).getByText('Does not respond').count()).toBe(3);
      expect(await card('scheduler').getAttribute('class')).toContain('unknown');
    }, SHOWS_WITHIN_MS);
    await Promise.all(brokers.map((name) => cluster.restart(name)));
    await expectAllWorking();
  }, 200_000);

  it('shows nothing as working while no gateway responds', async () => {
    for (const name of ['gateway-0', 'gateway-1']) cluster.pause(name);
    await page.getByText('Their state is unknown').waitFor({ timeout: SHOWS_WITHIN_MS });
    expect(await page.locator('.plane .success').count()).toBe(0);
    for (const name of ['gateway-0', 'gateway-1']) cluster.cont(name);
    await expectAllWorking();
  }, 200_000);
});
