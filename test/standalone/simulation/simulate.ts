import { Administrator } from './administrator';
import { checkGreen } from './promises';
import { describeSequence, isCommand, pauses, type Sequence, type Step } from './steps';
import { World } from './world';
import { BrokenPromise } from './writes';

const MAX_REMEDIES = 30;

/** One run of a sequence. Its methods reject with BrokenPromise. */
export class Simulation {
  readonly world: World;
  readonly administrator: Administrator;

  constructor(sequence: Sequence, log: (line: string) => void = () => undefined) {
    this.world = new World(sequence, log);
    this.administrator = new Administrator(this.world);
  }

  /** Ends with a running pod, its standbys, and a backup. */
  async start(): Promise<void> {
    await this.world.pass(15);
    await this.world.pass(15);
    this.administrator.servers.takeBackup(this.world.latest);
  }

  async step({ action, on, choice, seconds, isAnsweredLate = false }: Step): Promise<void> {
    const { world } = this;
    const hosts = world.select(on);
    world.log(`${action} on ${hosts.map(({ name }) => name).join()}`);
    const answerEarlier = world.questions.takeOpen();
    world.questions.isAway = isAnsweredLate;
    if (isCommand(action)) this.administrator.run(action, hosts[0], choice);
    else await world.inject(action, hosts, choice);
    world.questions.isAway = false;
    world.quietRounds = 0;
    await world.pass(seconds);
    this.isGreen();
    answerEarlier();
  }

  /** Repairs all hardware, and follows the status until it is green. */
  async finish(): Promise<void> {
    const { world, administrator } = this;
    world.questions.takeOpen()();
    for (const event of ['mend', 'powerOn', 'free'] as const) await world.inject(event, world.hosts, 0);
    for (const host of world.hosts) host.fuse = Infinity;
    for (let attempt = 0; attempt < MAX_REMEDIES; attempt++) {
      await world.pass(attempt % 8 === 7 ? 400 : 15);
      const servers = world.hosts.filter((host) => host.cluster !== undefined && !host.isWorker);
      const client = world.clusters.findLast(({ majority }) => majority.length > 0)?.majority[0];
      const host = client ?? servers[attempt % servers.length];
      const isDeleted = world.latest.state.members.every((name) => world.host(name).cluster === undefined);
      if (host === undefined || isDeleted) return world.count('deleted clusters');
      if (world.running.length > 0) continue;
      if (client) administrator.uncordon(client.cluster!);
      if (this.isGreen()) return;
      if (client?.cluster!.state.isScaledDown && attempt % 3 === 0) administrator.run('migrate', client, 0);
      else administrator.follow(host, attempt, attempt < 8 ? 0 : attempt + (attempt >> 1));
    }
    const client = world.latest.majority[0];
    const problems = client ? administrator.status(client).map(({ text }) => text) : ['there is no majority'];
    throw new BrokenPromise(4, `following the status does not make it green: ${problems.join('; ') || 'no pod runs'}`);
  }

  /** Whether the pod runs in a green cluster. A status needs some seconds to show a change, so it is checked only in a quiet world. */
  private isGreen(): boolean {
    const { world } = this;
    if (world.quietRounds < 3) return false;
    const green = world.clusters.filter(({ majority: [host] }) => host && this.administrator.status(host).length === 0);
    for (const cluster of green) checkGreen(world, cluster);
    return green.some(({ state: { pod } }) => pod !== undefined && world.host(pod.node).container?.pod === pod.uid);
  }
}

export interface Outcome {
  readonly failure?: BrokenPromise;
  readonly counts: ReadonlyMap<string, number>;
}

export async function simulate(sequence: Sequence, log?: (line: string) => void): Promise<Outcome> {
  const simulation = new Simulation(sequence, log);
  const { counts } = simulation.world;
  try {
    await simulation.start();
    for (const step of sequence.steps) await simulation.step(step);
    await simulation.finish();
    return { counts };
  } catch (failure) {
    if (failure instanceof BrokenPromise) return { failure, counts };
    throw new Error(`the sequence ${sequence.seed} has failed`, { cause: failure });
  }
}

/** The shortest sequence with this failure, and what happens in it. */
export async function explain(sequence: Sequence, failure: BrokenPromise): Promise<string> {
  const shortest = await shrink(sequence, failure);
  const log: string[] = [];
  const outcome = await simulate(shortest, (line) => log.push(line));
  return [outcome.failure?.message, describeSequence(shortest), '', ...log].join('\n');
}

/** Removes steps, and simplifies the others and the setup, as long as the same promise breaks in the same way. */
export async function shrink(sequence: Sequence, failure: BrokenPromise): Promise<Sequence> {
  const kindOf = (one?: BrokenPromise) => one?.message.replace(/\S*\d\S*/g, '').slice(0, 60);
  for (const simpler of simplify(sequence)) {
    const outcome = await simulate(simpler);
    if (outcome.failure?.promise === failure.promise && kindOf(outcome.failure) === kindOf(failure))
      return shrink(simpler, failure);
  }
  return sequence;
}

function* simplify(sequence: Sequence): Generator<Sequence> {
  const { steps, setup } = sequence;
  for (const index of steps.keys()) yield { ...sequence, steps: steps.toSpliced(index, 1) };
  const plain = { servers: Math.min(3, setup.servers), workers: 0, standbys: 1, hasOtherVolumes: false };
  for (const [key, value] of Object.entries(plain))
    if (setup[key as keyof typeof plain] !== value) yield { ...sequence, setup: { ...setup, [key]: value } };
  for (const [index, step] of steps.entries()) {
    for (const seconds of pauses.filter((shorter) => shorter < step.seconds))
      yield { ...sequence, steps: steps.with(index, { ...step, seconds }) };
  }
}
