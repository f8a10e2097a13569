import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '#machinery';
import { Random } from '#testing';
import { components } from '../../../apps/components';
import { informersAgree } from '../cluster/agreement';
import { ImpatientError, patiently } from '../cluster/patient-client';
import { electedApps, ProcessCluster } from '../cluster/process-cluster';
import { isWhole } from '../cluster/wholeness';
import { gatewaysAgree, membersAgree } from './agreement';
import { Gauges } from './gauges';
import { Ledger } from './ledger';
import { SNAPSHOT_BYTES } from './levels';
import { Operator, pause } from './operator';
import { type Ask } from './team';
import { finishJobs, runTeams, strays } from './teams';

export interface EnduranceOptions {
  readonly durationMs: number;
  readonly seed: number;
  /** Pause between two requests of a team. */
  readonly pauseMs: number;
  /** Time between two kills. */
  readonly killMs: number;
  /** File for the readings of each process; '' if they are not wanted. */
  readonly record: string;
  readonly say: (line: string) => void;
}

export interface EnduranceReport {
  /** Lost or unexpected objects, and failed Jobs. */
  readonly faults: readonly string[];
  /** Uses of processes that grow. */
  readonly trends: readonly string[];
  readonly kills: number;
  readonly requests: number;
}

const MEASURE_MS = 60_000;
const SETTLE_MS = 180_000;

/**
 * Runs every component as a process of its own, changes objects constantly, and kills one process after the other. Rejects if the caches
 * disagree at the end.
 */
export async function endureRealTime(options: EnduranceOptions): Promise<EnduranceReport> {
  const { durationMs, seed, pauseMs, killMs, say } = options;
  const random = new Random(seed);
  const probes = mkdtempSync(join(tmpdir(), 'nestor-endurance-'));
  const cluster = await startCluster(probes);
  const api = cluster.client(cluster.balancer, { deadlineMs: 5_000 });
  const gauges = new Gauges(cluster, probes, options.record);
  const ledger = new Ledger();
  const requests = { succeeded: 0, failures: [] as string[] };
  const ask: Ask = async (what, attempt) => {
    try {
      const response = await patiently(what, attempt);
      requests.succeeded++;
      return response;
    } catch (error) {
      if (!(error instanceof ImpatientError)) throw error;
      requests.failures.push(error.message);
      return undefined;
    }
  };
  const operator = new Operator(cluster, say);
  // Nothing refers to the signal of `AbortSignal.timeout` within `AbortSignal.any`, so it may be collected before it aborts.
  const ending = new AbortController();
  const timer = setTimeout(() => ending.abort(), durationMs);
  const over = ending.signal;
  const measure = async (): Promise<void> => {
    while (!over.aborted) {
      await pause(MEASURE_MS, over);
      await gauges.measure();
      const { succeeded, failures } = requests;
      say(JSON.stringify({ kills: operator.kills, succeeded, failures: failures.length, ...gauges.totals() }));
    }
  };

  try {
    say(`${cluster.processes.size} processes run; logs are in ${cluster.directory}`);
    const [failedJobs] = await Promise.all([
      runTeams({ api, ask, clock: systemClock, random: random.fork(), ledger, pauseMs }, over),
      operator.killInTurn(random.fork(), killMs, over),
      operator.supervise(over),
      measure(),
    ]);
    for (const failure of requests.failures) say(`no response: ${failure}`);
    const growth = gauges.growth();
    for (const { line } of growth) say(line);
    say('the changes have ended; waiting until the cluster has converged');
    await cluster.ready();
    await finishJobs(api);
    await isWhole(cluster, api, SETTLE_MS);
    const faults = [
      ...(await ledger.differences(api)),
      ...(await strays(api)),
      ...failedJobs.map((job) => `${job} failed`),
    ];
    // The comparisons below may fail.
    for (const fault of faults) say(fault);
    await membersAgree(cluster);
    await gatewaysAgree(cluster);
    say(`${await informersAgree(cluster, api)} informers agree`);
    const trends = growth.filter(({ isLevel }) => !isLevel).map(({ line }) => line);
    if (faults.length > 0 || trends.length > 0) keepLogs(cluster, say);
    return { faults, trends, kills: operator.kills, requests: requests.succeeded };
  } catch (error) {
    ending.abort();
    keepLogs(cluster, say);
    throw error;
  } finally {
    clearTimeout(timer);
    await api.close();
    await cluster.stop();
    rmSync(probes, { recursive: true, force: true });
  }
}

function keepLogs(cluster: ProcessCluster, say: (line: string) => void): void {
  const logs = mkdtempSync(join(tmpdir(), 'nestor-endurance-logs-'));
  for (const { name, log } of cluster.processes.values()) writeFileSync(join(logs, `${name}.log`), log);
  say(`failed; the logs of all processes are in ${logs}`);
}

function startCluster(probes: string): Promise<ProcessCluster> {
  const probe = { NODE_OPTIONS: `--require=${join(__dirname, 'probe.cjs')}`, ENDURANCE_PROBES: probes };
  const store = { STORE_SNAPSHOT_BYTES: String(SNAPSHOT_BYTES) };
  // Otherwise events would accumulate for the first hour.
  const gateway = { EVENT_TTL: '5m' };
  const settings: Record<string, object> = { store, gateway };
  const env = Object.fromEntries(components.map(({ name }) => [name, { ...probe, ...settings[name] }]));
  // Two components have another replica, which takes over.
  const alone = Object.fromEntries(electedApps.map((app) => [app, 1]));
  const replicas = { ...alone, 'deployment-controller': 2, scheduler: 2 };
  return ProcessCluster.start({ storeMembers: 3, loadBalancer: true, oneByOne: true, replicas, env });
}
