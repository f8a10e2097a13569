import { resources } from '#api';
import { type ObjectClient } from '#client';
import { eventually } from '../../tools/eventually';
import { hasFailed, Team, type TeamOptions } from './team';

const TEAMS = 2;
const TEAM_MS = 10 * 60_000;
const SETTLE_MS = 180_000;

/**
 * Lets two teams work at a time. Each deletes its namespace after ten minutes, and another team takes its place. The last ones leave their
 * objects for comparison. Resolves with the Jobs that failed.
 */
export async function runTeams(options: TeamOptions, over: AbortSignal): Promise<string[]> {
  const failedJobs: string[] = [];
  const run = async (place: number, own: TeamOptions): Promise<void> => {
    for (let turn = 0; !over.aborted; turn++) {
      const team = new Team(own, `team-${place}-${turn}`);
      const turnIsOver = new AbortController();
      // Staggered, so that the load repeats within each stretch of time that `growthOf` compares.
      const turnMs = turn === 0 ? (TEAM_MS * (place + 1)) / TEAMS : TEAM_MS;
      const timer = own.clock.setTimer(turnMs, () => turnIsOver.abort());
      await team.work(AbortSignal.any([over, turnIsOver.signal])).finally(() => timer.cancel());
      failedJobs.push(...team.failedJobs);
      if (!over.aborted) await team.leave();
    }
  };
  const places = Array.from({ length: TEAMS }, (_, place) => ({ place, random: options.random.fork() }));
  await Promise.all(places.map(({ place, random }) => run(place, { ...options, random })));
  return failedJobs;
}

/** Waits until all Jobs are complete, and deletes them. */
export async function finishJobs(api: ObjectClient): Promise<void> {
  await eventually(async () => {
    const { items } = await api.list(resources.jobs);
    const open = items.filter((job) => job.status?.completionTime === undefined && !hasFailed(job));
    expect(open.map(({ metadata }) => `${metadata?.namespace}/${metadata?.name}`)).toEqual([]);
  }, SETTLE_MS);
  for (const { metadata } of (await api.list(resources.jobs)).items) {
    const key = { namespace: metadata?.namespace ?? '', name: metadata?.name ?? '' };
    await api.delete(resources.jobs, key, { propagationPolicy: 'Background' });
  }
}

/** Objects that were left behind in deleted namespaces. */
export async function strays(api: ObjectClient): Promise<string[]> {
  const kinds = [resources.pods, resources.replicaSets, resources.endpointSlices, resources.serviceAccounts];
  const namespaces = new Set((await api.list(resources.namespaces)).items.map(({ metadata }) => metadata?.name));
  const lists = kinds.map(async (resource) => {
    const { items } = await api.list(resource as typeof resources.pods);
    return items
      .filter(({ metadata }) => !namespaces.has(metadata?.namespace))
      .map(({ metadata }) => `${resource.plural}/${metadata?.name} is in ${metadata?.namespace}, which was deleted`);
  });
  return (await Promise.all(lists)).flat();
}
