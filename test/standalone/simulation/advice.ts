import { type AdvisedUser } from '../../tools/advice';
import { type Host } from './cluster';
import { Simulation } from './simulate';
import { type Role, type Setup, type Step } from './steps';

const usual: Setup = { servers: 3, workers: 0, storageClass: 'replicated', standbys: 1, hasOtherVolumes: false };

/** An action, its machines, the seconds until the next action, and its choice. */
type Event = readonly [Step['action'], Role, Step['seconds']?, number?];

/** Plays the events, and returns an administrator on a server of the majority. Each look at the problems takes 15 simulated seconds. */
export async function afterEvents(
  events: readonly Event[],
  { seed = 1, ...setup }: Partial<Setup> & { readonly seed?: number } = {},
): Promise<AdvisedUser> {
  const steps = events.map(([action, on, seconds = 15, choice = 0]) => ({ action, on, seconds, choice }));
  const simulation = new Simulation({ seed, setup: { ...usual, ...setup }, steps });
  const { world, administrator } = simulation;
  await simulation.start();
  for (const step of steps) await simulation.step(step);
  const findHost = (): Host => world.clusters.findLast(({ majority }) => majority.length > 0)!.majority[0]!;
  return {
    async readProblems() {
      await world.pass(15);
      return administrator.status(findHost()).flatMap(({ problem }) => problem ?? []);
    },
    take: async (step) => administrator.start(findHost(), administrator.remedyOf(findHost(), step)!),
  };
}
