// Measures a whole cluster: start time, memory, a Deployment and a thousand simulated pods. Prints each figure with its goal, and
// the CPU time as a multiple of a fixed reference task, which is comparable between machines and under load.
import { createHash } from 'node:crypto';
import { spawnSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { applyAndWait, Cluster, deployment, report } from './cluster.mjs';

const work = JSON.stringify(
  Array.from({ length: 400 }, (_, i) => ({
    name: `pod-${i}`,
    labels: { app: 'x', index: String(i) },
    list: [1, 2, i],
  })),
);

/** The reference: median CPU seconds for parsing, encoding and hashing 1 MB. */
function referenceSeconds() {
  const runs = Array.from({ length: 25 }, () => {
    const start = process.cpuUsage();
    for (let i = 0; i < 35; i++)
      createHash('sha256')
        .update(JSON.stringify(JSON.parse(work)))
        .digest();
    const { user, system } = process.cpuUsage(start);
    return (user + system) / 1e6;
  });
  return runs.sort((a, b) => a - b)[runs.length >> 1];
}

/** Prints CPU time in seconds and as a multiple of the reference. */
function reportCpu(seconds) {
  const reference = referenceSeconds();
  process.stdout.write(
    `${'  CPU time'.padEnd(52)} ${seconds.toFixed(2).padStart(7)} s  ${(seconds / reference).toFixed(0)} times the reference (${(reference * 1000).toFixed(1)} ms)\n`,
  );
}

async function startAndRest() {
  const cluster = new Cluster(['--runtime', 'fake']);
  try {
    await cluster.ready();
    await cluster.until(() => cluster.call('GET', '/api/v1/namespaces/default/serviceaccounts/default'));
    report('start to the default service account', (performance.now() - cluster.startedAt) / 1000, 1.5, 's');
    reportCpu(cluster.cpuSeconds());
    // V8 keeps the pages that it has freed for up to about 20 s.
    await sleep(30_000);
    report('resident memory when idle', cluster.residentMegabytes(), 150, 'MB');
  } finally {
    await cluster.purge();
  }
}

async function thousandPods() {
  const cluster = new Cluster(['--runtime', 'fake', '--nodes', '100']);
  try {
    await cluster.ready();
    const before = cluster.cpuSeconds();
    report(
      '1,000 simulated pods on 100 nodes',
      await applyAndWait(cluster, deployment('many', 1000, 'image:1')),
      4,
      's',
    );
    reportCpu(cluster.cpuSeconds() - before);
    report('resident memory with them', cluster.residentMegabytes(), 600, 'MB');
  } finally {
    await cluster.purge();
  }
}

async function threeOnDocker() {
  if (spawnSync('docker', ['version']).status !== 0)
    return void process.stdout.write('SKIPPED: a Deployment of three pods needs Docker\n');
  const cluster = new Cluster(['--runtime', 'docker']);
  try {
    await cluster.ready();
    const before = cluster.cpuSeconds();
    report(
      'a deployment of three, ready on Docker',
      await applyAndWait(cluster, deployment('three', 3, 'nestor.local/node')),
      3,
      's',
    );
    reportCpu(cluster.cpuSeconds() - before);
  } finally {
    await cluster.purge();
  }
}

// Warm up, so that the reference does not include compilation.
referenceSeconds();
await startAndRest();
await thousandPods();
await threeOnDocker();
