// Measures the dashboard's table of 10,000 pods in Chromium while 500 of them change every second and the user scrolls. The API
// is a small server in this process, since a whole cluster on the same machine would take the CPU time that the browser needs.
import { existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { dirname, extname, join, normalize } from 'node:path';
import { fileURLToPath } from 'node:url';
import { setTimeout as sleep } from 'node:timers/promises';
import { chromium } from 'playwright-core';
import { report } from '../cluster.mjs';

const page = join(dirname(fileURLToPath(import.meta.url)), '../../../dist/apps/dashboard/ui');
const executablePath = process.env['CHROMIUM'] ?? '/usr/bin/chromium';
const podCount = 10_000;
const changesPerSecond = 500;
const batchMs = 20;
const measuredMs = 10_000;

const columnDefinitions = ['Name', 'Ready', 'Status', 'Restarts', 'Age'].map((name) => ({
  name,
  type: 'string',
  format: '',
  description: '',
  priority: 0,
}));
const created = new Date(Date.now() - 3_600_000).toISOString();
let revision = podCount;
const pods = Array.from({ length: podCount }, (_, index) => ({ index, restarts: 0, revision: index + 1 }));

const rowOf = ({ index, restarts, revision: resourceVersion }) => ({
  cells: [`web-${index}`, '1/1', 'Running', restarts, '60m'],
  object: {
    kind: 'PartialObjectMetadata',
    apiVersion: 'meta.k8s.io/v1',
    metadata: {
      name: `web-${index}`,
      namespace: `team-${index % 20}`,
      uid: `uid-${index}`,
      resourceVersion: String(resourceVersion),
      creationTimestamp: created,
      labels: { app: 'web', 'pod-template-hash': '5d4f8c7b9' },
    },
  },
});
const tableOf = (rows, metadata) => ({
  kind: 'Table',
  apiVersion: 'meta.k8s.io/v1',
  metadata,
  columnDefinitions,
  rows,
});

function list(query) {
  const start = Number(query.get('continue') ?? 0);
  const end = start + Number(query.get('limit'));
  const metadata = { resourceVersion: String(revision), ...(end < podCount ? { continue: String(end) } : {}) };
  return tableOf(pods.slice(start, end).map(rowOf), metadata);
}

/** Changes that are sent with the next batch. */
let pending = '';

function restart(pod, times = 1) {
  pod.restarts += times;
  pod.revision = ++revision;
  const object = tableOf([rowOf(pod)], { resourceVersion: String(revision) });
  pending += `${JSON.stringify({ type: 'MODIFIED', object })}\n`;
}

function watch(response) {
  const start = performance.now();
  let sent = 0;
  const timer = setInterval(() => {
    const due = Math.floor(((performance.now() - start) / 1000) * changesPerSecond);
    for (; sent < due; sent += 1) restart(pods[(sent * 7919) % podCount]);
    response.write(pending);
    pending = '';
  }, batchMs);
  response.once('close', () => clearInterval(timer));
}

const podResource = {
  resource: 'pods',
  responseKind: { group: '', version: 'v1', kind: 'Pod' },
  scope: 'Namespaced',
  singularResource: 'pod',
  verbs: ['delete', 'get', 'list', 'patch', 'watch'],
};
const responses = {
  '/api/session': { user: { name: 'anna', groups: [] }, csrfToken: 'x', cluster: 'bench', version: 'v1' },
  '/kubernetes/api': { items: [{ metadata: {}, versions: [{ version: 'v1', resources: [podResource] }] }] },
  '/kubernetes/apis': { items: [] },
};
const types = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css', '.svg': 'image/svg+xml' };

const server = createServer((request, response) => {
  const { pathname, searchParams } = new URL(request.url, 'http://localhost');
  const send = (value) => response.setHeader('content-type', 'application/json').end(JSON.stringify(value));
  if (pathname in responses) return send(responses[pathname]);
  if (pathname === '/kubernetes/api/v1/pods')
    return searchParams.has('watch') ? watch(response) : send(list(searchParams));
  if (/^\/(?:api|kubernetes)\//.test(pathname)) return response.writeHead(404).end();
  const asset = join(page, normalize(pathname));
  const file = extname(pathname) && existsSync(asset) ? asset : join(page, 'index.html');
  response.setHeader('content-type', types[extname(file)] ?? 'application/octet-stream').end(readFileSync(file));
});

/** Runs in the page: scrolls through the table, and returns the times between frames in milliseconds. */
function scroll(duration) {
  const table = document.querySelector('[role=grid]');
  return new Promise((resolve) => {
    const frames = [];
    const start = performance.now();
    let last = start;
    const next = (now) => {
      frames.push(now - last);
      last = now;
      table.scrollTop = ((now - start) * 2) % (table.scrollHeight - table.clientHeight);
      if (now - start < duration) requestAnimationFrame(next);
      else resolve(frames.slice(1));
    };
    requestAnimationFrame(next);
  });
}

async function measure() {
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  const browser = await chromium.launch({ executablePath, args: ['--disable-gpu'] });
  try {
    const tab = await browser.newPage({ viewport: { width: 1440, height: 900 } });
    await tab.goto(`http://127.0.0.1:${server.address().port}/resources/pods`);
    await tab.locator('.count', { hasText: '10,000' }).waitFor();
    const session = await tab.context().newCDPSession(tab);
    // CPU time of the page's main thread, which does not depend on what else runs on the machine.
    await session.send('Performance.enable', { timeDomain: 'threadTicks' });
    const cpuSeconds = async () => {
      const { metrics } = await session.send('Performance.getMetrics');
      return metrics.find(({ name }) => name === 'TaskDuration').value;
    };
    const start = await cpuSeconds();
    await sleep(measuredMs);
    const idle = await cpuSeconds();
    report('CPU time to follow the changes for a second', ((idle - start) / measuredMs) * 1_000_000, 200, 'ms');
    const frames = (await tab.evaluate(scroll, measuredMs)).sort((a, b) => a - b);
    report('the same while scrolling', (((await cpuSeconds()) - idle) / measuredMs) * 1_000_000, 500, 'ms');
    const at = (share) => frames[Math.floor(frames.length * share)];
    report('median time of a frame', at(0.5), 17, 'ms');
    report('time of 99 % of the frames', at(0.99), 50, 'ms');
    // How long a change takes until it is on the screen.
    await tab.evaluate(() => (document.querySelector('[role=grid]').scrollTop = 0));
    const delays = [];
    for (let round = 0; round < 20; round += 1) {
      const start = performance.now();
      restart(pods[0], 1000);
      await tab.getByText(new RegExp(`^${pods[0].restarts}$`)).waitFor();
      delays.push(performance.now() - start);
    }
    report('a change on the screen', delays.sort((a, b) => a - b)[10], 250, 'ms');
  } finally {
    await browser.close();
    server.close();
    server.closeAllConnections();
  }
}

if (existsSync(executablePath)) await measure();
else process.stdout.write('SKIPPED: no Chromium here\n');
