/** @needs root nats busybox chromium postgres only-bench */
import { writeFileSync } from 'node:fs';
import { type Browser } from 'playwright-core';
import { launchBrowser } from '../../tools/browser';
import { Tunnels } from '../failover/tunnels';
import { ServersLab, START_MS } from '../servers-lab';
import { BrowserUser } from '../volumes/browser-user';

jest.setTimeout(6 * START_MS);

const project = `services:
  web:
    image: shop:1
    command: [/busybox, httpd, -f, -p, '8080']
    restart: always
    expose: [8080]
    volumes: ['data:/data']
    x-nestor: { domain: '\${TEAM}.example.com' }
volumes: { data: {} }`;

/** A text that each page shows only when it has its data. The table of pods is the reference. */
const pages = {
  '/resources/pods': 'Running',
  '/': '100 / 100',
  '/servers': 'gateway',
  '/backups': 'nestor-backups',
  '/volumes': 'team99/',
  '/domains': 'team99.example.com',
  '/teams': 'team99',
  '/compose/team99/team99': '#1',
};

// docs/reference/performance.md has 0.56 s for the table of pods, 2.7 times that for the overview, and up to 1.6 times for the other pages.
// The limits are about twice those ratios. The table's own limit also allows for a machine of half the speed.
const MAX_TABLE_MS = 2_500;
const MAX_OVERVIEW_RATIO = 5.5;
const MAX_PAGE_RATIO = 3.2;

describe('a server with 100 projects', () => {
  let servers: ServersLab;
  let browser: Browser;
  let tunnels: Tunnels;

  afterAll(async () => {
    await browser?.close();
    tunnels?.close();
    await servers?.destroy();
  });

  it('shows each page of the dashboard within a few times what the table of pods takes', async () => {
    servers = await ServersLab.create(1);
    await servers.init('host1', '--runtime native --ingress');
    const file = `${servers.directory}/compose.yaml`;
    writeFileSync(file, project);
    await servers.sh('host1', 'tar -c -C /bin busybox | nestor image import - shop:1');
    await servers.sh('host1', `nestor user add laptop --role cluster-admin >${file}.kubeconfig`);
    const onLaptop = `HOME=/nonexistent KUBECONFIG=${file}.kubeconfig setpriv --reuid 65534 --regid 65534 --clear-groups`;
    const deploy = (team: string): Promise<string> =>
      servers.sh(
        'host1',
        `nestor team add ${team} --domain ${team}.example.com
        TEAM=${team} ${onLaptop} nestor compose -f ${file} -p ${team} up -d --context laptop || test $? = 3`,
      );
    for (let first = 0; first < 100; first += 5)
      await Promise.all([0, 1, 2, 3, 4].map((index) => deploy(`team${first + index}`)));
    await servers.sh('host1', 'nestor server backup');
    [browser, tunnels] = [await launchBrowser(), await Tunnels.from(servers, 'host1')];
    const admin = await BrowserUser.signIn({ servers, browser, tunnels }, 'admin', '--role cluster-admin');

    const times = new Map(Object.keys(pages).map((path) => [path, [] as number[]]));
    for (let round = 0; round < 5; round++)
      for (const [path, text] of Object.entries(pages)) {
        await admin.visit(path);
        const shownAt = `document.querySelector('main')?.textContent.includes('${text}') && performance.now()`;
        const poll = `new Promise((done) => { const look = () => { const at = ${shownAt}; at || performance.now() > 20000 ? done(performance.now()) : requestAnimationFrame(look); }; look(); })`;
        const ms = await admin.page.evaluate<number>(poll);
        expect(await admin.page.getByRole('main').textContent()).toContain(text);
        times.get(path)!.push(ms);
        expect(await admin.page.getByRole('alert').allTextContents()).toEqual([]);
      }
    const median = (path: string): number => times.get(path)!.toSorted((a, b) => a - b)[2]!;
    const tableMs = median('/resources/pods');
    const slowPages: string[] = [];
    for (const path of times.keys()) {
      const ratio = median(path) / tableMs;
      const figure = `${path.padEnd(24)} ${median(path).toFixed(0)} ms, ${ratio.toFixed(1)} times the table of pods`;
      process.stdout.write(`${figure}\n`);
      if (ratio > (path === '/' ? MAX_OVERVIEW_RATIO : MAX_PAGE_RATIO)) slowPages.push(figure);
    }
    expect(tableMs).toBeLessThan(MAX_TABLE_MS);
    expect(slowPages).toEqual([]);
  });
});
