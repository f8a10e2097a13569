import { Simulation } from '../../standalone/simulation/simulate';
import { type Command, isCommand, type Sequence, type Step } from '../../standalone/simulation/steps';
import { type World } from '../../standalone/simulation/world';
import { missingIn, type Write } from '../../standalone/simulation/writes';

/** `skipped`: no machine could run the command. */
export type Verdict = 'done' | 'refused' | 'skipped';

export interface StepOutcome {
  /** Absent for faults and for `advice`. */
  readonly verdict?: Verdict;
  /** The pod of the latest cluster runs, and its machine reaches the API. */
  readonly isServing?: boolean;
}

/** What the model and real servers both report. A prediction lacks the values that depend on timing. */
export interface Outcome {
  readonly steps: readonly StepOutcome[];
  readonly members?: number;
  /** The database lacks acknowledged rows at the end. */
  readonly hasLostRows?: boolean;
  /** At any time. */
  readonly hasKeptSnapshot?: boolean;
}

/** These work without the API. */
export const localCommands: readonly Command[] = ['recover', 'recoverFromBackup', 'repair', 'leave'];
/** These have a plan that can refuse. */
export const refusable: readonly Command[] = [...localCommands, 'remove', 'promote', 'rollback'];
/** The model takes these in several rounds, so that the next fault can hit them. */
export const slowCommands: readonly Step['action'][] = [...localCommands, 'migrate', 'drain', 'advice'];

const MAX_PAUSE = 90;
const longer: Partial<Record<Step['seconds'], Step['seconds']>> = { 0: 5, 5: 15, 15: 50, 50: 90, 90: 400 };

/** Whether the driver can run it. A standby finds damage only in its weekly read, which a test cannot wait for. */
export function isFeasible({ setup, steps }: Sequence): boolean {
  const needsWeeklyRead = steps.some(({ action }) => action === 'damageCopy' || action === 'checkCopy');
  return setup.workers === 0 && !setup.hasOtherVolumes && !needsWeeklyRead;
}

/** Shortens the pauses. Each plan is confirmed at once, because a real run answers a command's question as soon as it is asked. */
export function adaptToRealServers(sequence: Sequence): Sequence {
  return changeSteps(sequence, ({ seconds }) => ({
    seconds: seconds > MAX_PAUSE ? MAX_PAUSE : seconds,
    isAnsweredLate: false,
  }));
}

/**
 * Runs the model in variants of the sequence, and returns what all have in common. They differ in what a real run cannot reproduce: the
 * order in which machines act, the length of a pause, the moment of `powerOffSoon`, and the order of the problems in the status.
 * @throws BrokenPromise
 */
export async function predict(sequence: Sequence): Promise<Outcome> {
  const slower = ({ seconds }: Step) => ({ seconds: longer[seconds] ?? seconds });
  const variants = [
    // These seeds choose the same first primary.
    ...[0, 60, 120].map((offset) => ({ ...sequence, seed: sequence.seed + offset })),
    changeSteps(sequence, slower),
    ...sequence.steps.map((one) => changeSteps(sequence, (step) => (step === one ? slower(step) : {}))),
    // A real command may be done before the next step, while the model's is still running.
    changeSteps(sequence, ({ action }) => (slowCommands.includes(action) ? { seconds: MAX_PAUSE } : {})),
    // A full pool fails every operation in the model. A real primary may report no error, and then refuses a promotion.
    changeSteps(sequence, (step) => (step.action === 'fill' ? { action: 'wait' } : slower(step))),
    // The real command returns only when the snapshot exists, while the model's merely requests it.
    changeSteps(sequence, ({ action }) => (action === 'snapshot' ? { seconds: MAX_PAUSE } : {})),
    // After a volume rollback, the real pod may restart sooner than the simulated one.
    changeSteps(sequence, ({ action }) => (action === 'rollback' ? { seconds: MAX_PAUSE } : {})),
    changeSteps(sequence, ({ action }) => (action === 'powerOffSoon' ? { action: 'powerOff' } : {})),
    changeSteps(sequence, ({ action }) => (action === 'advice' ? { action: 'wait' } : {})),
    ...[0, 1, 2, 3, 4, 5].map((choice) =>
      changeSteps(sequence, ({ action }) => (action === 'advice' ? { choice } : {})),
    ),
  ];
  const outcomes: Outcome[] = [];
  for (const variant of variants) outcomes.push(await runModel(variant));
  // A real backup takes seconds, and PostgreSQL gets rows meanwhile. This variant also writes between the initial backup and the first step.
  outcomes.push(await runModel(sequence, 5));
  const steps = sequence.steps.map((_, index) => common(outcomes.map((outcome) => outcome.steps[index]!)));
  return { ...common(outcomes), steps };
}

/** The model's machines at the start: the primary, the standbys, and the others. */
export async function rankModelHosts(sequence: Sequence): Promise<string[]> {
  const simulation = new Simulation(sequence);
  await simulation.start();
  const { world } = simulation;
  const names = [...world.select('primary'), ...world.select('standby'), ...world.hosts].map(({ name }) => name);
  return [...new Set(names)];
}

function changeSteps(sequence: Sequence, change: (step: Step) => Partial<Step>): Sequence {
  return { ...sequence, steps: sequence.steps.map((step) => ({ ...step, ...change(step) })) };
}

function common<T extends object>(all: readonly T[]): Partial<T> {
  const isShared = ([key, value]: [string, unknown]): boolean => all.every((one) => one[key as keyof T] === value);
  return Object.fromEntries(
    Object.entries(all[0]!).filter((entry) => entry[1] !== undefined && isShared(entry)),
  ) as Partial<T>;
}

/** @param delaySeconds the time between the first backup and the first step */
async function runModel(sequence: Sequence, delaySeconds: Step['seconds'] = 0): Promise<Outcome> {
  const written = new Set<Write>();
  let hasKeptSnapshot = false;
  let logged = 0;
  // The model logs each step, each refusal and each advice that it follows, so this runs before any snapshot is deleted.
  const simulation: Simulation = new Simulation(sequence, () => {
    logged++;
    for (const host of simulation.world.hosts) {
      for (const data of host.holdings()) written.add(data);
      hasKeptSnapshot ||= Object.values(host.saved).some(({ kept }) => kept.length > 0);
    }
  });
  const { world } = simulation;
  await simulation.start();
  if (delaySeconds > 0) await world.pass(delaySeconds);
  const steps: StepOutcome[] = [];
  for (const step of sequence.steps) {
    const { action } = step;
    const [loggedBefore, isSkipped] = [logged, isCommand(action) && !canRun(world, action, step)];
    await simulation.step(step);
    const isRefused = logged > loggedBefore + 1 && refusable.some((command) => command === action);
    const verdict = isRefused ? 'refused' : 'done';
    const hasVerdict = isCommand(action) && action !== 'advice';
    steps.push({ isServing: isServing(world), ...(hasVerdict && { verdict: isSkipped ? 'skipped' : verdict }) });
  }
  await simulation.finish();
  if (world.hosts.every(({ cluster }) => cluster === undefined)) return { steps, members: 0 };
  const { state, visible } = world.clusters.findLast(({ majority }) => majority.length > 0)!;
  const hasLostRows = [...written].some((data) => missingIn([visible.last], data).length > 0);
  return { steps, members: state.members.length, hasLostRows, hasKeptSnapshot };
}

function canRun(world: World, command: Command, { on }: Step): boolean {
  if (command === 'restore') return true;
  if (command === 'remove' && world.select(on).length === 0) return false;
  const usable = world.hosts.filter(({ power, cluster }) => power === 'on' && cluster !== undefined);
  return usable.some((host) => localCommands.includes(command) || host.cluster!.serves(host));
}

/** Returns undefined if the pod's disk is full: a real PostgreSQL may or may not still answer queries. */
function isServing(world: World): boolean | undefined {
  const { latest } = world;
  const { pod } = latest.state;
  const host = pod && world.host(pod.node);
  if (host?.isFull) return undefined;
  return host !== undefined && latest.serves(host) && host.container?.pod === pod!.uid;
}
