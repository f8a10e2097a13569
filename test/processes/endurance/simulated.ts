import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { type Node, resources } from '#api';
import { delay } from '#machinery';
import { Random } from '#testing';
import { informersAgree } from '../cluster/agreement';
import { isTemporary } from '../cluster/patient-client';
import { convergedPods } from '../cluster/wholeness';
import { eventually } from '../../tools/eventually';
import { Ledger } from './ledger';
import { growthOf, isLevel, type Reading } from './levels';
import { SimulatedCluster } from './simulated-cluster';
import { finishJobs, runTeams, strays } from './teams';
import { type Ask } from './team';

export interface SimulationOptions {
  readonly minutes: number;
  readonly seed: number;
  /** Pause between two requests of a team, in simulated time. */
  readonly pauseMs: number;
  /** Time between two kills, in simulated time. */
  readonly killMs: number;
  readonly say: (line: string) => void;
}

export interface SimulationReport {
  readonly faults: readonly string[];
  readonly trends: readonly string[];
}

const NODES = ['node-1', 'node-2', 'node-3', 'node-4'];
const RETRY_MS = 1_000;
const STEP_MINUTES = 10;
const SETTLE_MS = 60_000;
/** Events are kept for an hour, and the first ones that expire make room for later ones. */
const WARM_UP_MS = 2 * 3_600_000;

/**
 * Runs a cluster in this process on a simulated clock, changes objects constantly, kills one component after the other, and loses a node from time
 * to time.
 */
export async function endureSimulated(options: SimulationOptions): Promise<SimulationReport> {
  const { minutes, seed, pauseMs, killMs, say } = options;
  const random = new Random(seed);
  const cluster = await SimulatedCluster.start(random.fork(), NODES);
  const { clock, client: api } = cluster;
  const ledger = new Ledger();
  const over = new AbortController();
  const readings: Reading[] = [];
  const collectGarbage = garbageCollector();
  const ask: Ask = async (_what, attempt) => {
    for (;;) {
      try {
        return await attempt();
      } catch (error) {
        if (!isTemporary(error)) throw error;
        await delay(clock, RETRY_MS);
      }
    }
  };
  const lost = NODES.slice(2);
  const gone = new Set<string>();
  let kills = 0;
  const killInTurn = async (): Promise<void> => {
    for (let left: string[] = []; !over.signal.aborted;) {
      await delay(clock, killMs, over.signal).catch(() => undefined);
      if (over.signal.aborted) return;
      if (left.length === 0) left = random.shuffled(cluster.components);
      const name = left.pop() ?? '';
      if (gone.has(name)) continue;
      await cluster.restart(name);
      // It was lost while it started.
      if (gone.has(name)) cluster.kill(name);
      kills++;
    }
  };
  const advance = (toMinutes: number): Promise<void> => cluster.advance(toMinutes * 60_000);
  try {
    const teams = runTeams({ api, ask, clock, random: random.fork(), ledger, pauseMs }, over.signal);
    const killing = killInTurn();
    // Reported by the await below.
    for (const task of [teams, killing]) task.catch(() => undefined);
    for (let minute = STEP_MINUTES; minute <= minutes; minute += STEP_MINUTES) {
      await advance(STEP_MINUTES);
      collectGarbage();
      const uses = { heap: process.memoryUsage().heapUsed, timers: clock.pending };
      readings.push({ age: minute * 60_000, uses });
      if (minute % 60 === 0) say(`${minute / 60} h: ${JSON.stringify({ kills, ...uses })}`);
      // Two machines are lost for good, one after the other.
      if (minute / minutes > (NODES.length - 1 - lost.length) / NODES.length && lost.length > 0) {
        const name = lost.pop() ?? '';
        gone.add(name);
        cluster.kill(name);
        await advance(STEP_MINUTES);
        await ask(`delete ${name}`, () => api.delete<Node>(resources.nodes, { namespace: '', name }));
        say(`${name} is lost`);
      }
    }
    over.abort();
    const [failedJobs] = await Promise.all([teams, killing]);
    await advance(STEP_MINUTES);
    await finishJobs(api);
    await eventually(() => convergedPods(api), SETTLE_MS);
    const faults = [
      ...(await ledger.differences(api)),
      ...(await strays(api)),
      ...failedJobs.map((job) => `${job} failed`),
    ];
    say(`${await informersAgree(cluster, api)} informers agree after ${kills} kills`);
    const trends = ['heap', 'timers'].flatMap((use) => {
      const growth = growthOf(readings, use, WARM_UP_MS);
      if (growth === undefined) return [];
      const line = `${use}: ${growth.from} -> ${growth.to} in ${growth.minutes} min`;
      say(line);
      return isLevel(use, growth) ? [] : [line];
    });
    // A component must stop although it is cut off.
    await eventually(() => expect(cluster.stopping).toEqual([]), SETTLE_MS);
    return { faults, trends };
  } finally {
    over.abort();
    await cluster.stop();
  }
}

function garbageCollector(): () => void {
  setFlagsFromString('--expose-gc');
  return runInNewContext('gc') as () => void;
}
