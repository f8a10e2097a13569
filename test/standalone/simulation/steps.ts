import { Random } from '#testing';

/** Steps name machines by their role at that moment, so that a step keeps its meaning when earlier ones are removed. */
export type Role =
  /** The machine that has the data of the claim, a standby of it, or all other machines. */
  | 'primary'
  | 'standby'
  | 'others'
  /** The servers that form a majority. */
  | 'serving'
  | 'all'
  /** The machine with this number, modulo their count. */
  | number;

const faults = [
  'cut',
  'pause',
  'powerOff',
  /** In the middle of the next work on its pool. */
  'powerOffSoon',
  'killServer',
  'damageStore',
  'damageCopy',
  'losePool',
  'fill',
  /** Kills the commands that are running. */
  'interrupt',
] as const;
const events = ['mend', 'resume', 'powerOn', 'free', 'checkCopy', 'toggleWriter', 'wait'] as const;
const commands = [
  /** Does one of the things that `nestor status` advises. */
  'advice',
  'backup',
  'recover',
  'recoverFromBackup',
  'repair',
  'leave',
  'remove',
  'join',
  'restore',
  'restoreClaim',
  'promote',
  'migrate',
  'snapshot',
  'rollback',
  'drain',
  'uncordon',
  'taint',
] as const;

export type Fault = (typeof faults)[number] | (typeof events)[number];
export type Command = (typeof commands)[number];

export interface Step {
  readonly action: Fault | Command;
  /** A command runs on the first of these machines. */
  readonly on: Role;
  /** Picks one of several options, modulo their count. */
  readonly choice: number;
  /** The person answers the command's question only after the next step. */
  readonly isAnsweredLate?: boolean;
  /** The time until the next step. */
  readonly seconds: (typeof pauses)[number];
}

export interface Setup {
  readonly servers: number;
  readonly workers: number;
  readonly storageClass: 'local-path' | 'replicated' | 'replicated-failover';
  readonly standbys: 1 | 2;
  /** Each server also has a local volume of some other claim. */
  readonly hasOtherVolumes: boolean;
}

export interface Sequence {
  /** Decides the order in which the machines act. */
  readonly seed: number;
  readonly setup: Setup;
  readonly steps: readonly Step[];
}

/** Actions that have an effect mostly together. */
const themes: readonly (readonly Step['action'][])[] = [
  ['cut'],
  ['powerOff', 'powerOn'],
  ['cut', 'powerOff', 'recover', 'promote'],
  ['cut', 'recover', 'promote'],
  ['damageStore', 'recoverFromBackup', 'backup', 'drain'],
  ['damageStore', 'restoreClaim', 'migrate'],
  ['damageCopy', 'checkCopy', 'losePool'],
  ['cut', 'promote', 'mend', 'leave'],
  ['snapshot', 'rollback', 'powerOff'],
];

export const pauses = [0, 5, 15, 50, 90, 400, 7200] as const;

export function isCommand(action: Step['action']): action is Command {
  return (commands as readonly string[]).includes(action);
}

/** Each sequence draws from a few actions only, which reaches deep states far more often (Groce et al., "Swarm Testing", 2012). */
export function drawSequence(seed: number): Sequence {
  const random = new Random(seed);
  const setup: Setup = {
    servers: random.one([1, 2, 3, 3, 3, 3, 3, 4, 5]),
    workers: random.one([0, 0, 0, 1, 2]),
    storageClass: random.one(['local-path', 'replicated', 'replicated', 'replicated-failover', 'replicated-failover']),
    standbys: random.one([1, 1, 1, 2]),
    hasOtherVolumes: random.chance(0.3),
  };
  const actions: Step['action'][] = [
    ...random.one(themes),
    ...random.subset(faults, 0.2),
    ...random.subset(['mend', 'powerOn', 'advice', 'advice'] as const, 0.6),
    ...random.subset([...events, ...commands], 0.15),
  ];
  if (setup.storageClass === 'local-path') actions.push('migrate');
  const drawn = Array.from({ length: random.between(4, 12) }, () => ({
    action: random.one(actions),
    on: random.one<Role>(['primary', 'primary', 'standby', 'others', 'serving', 'all', random.below(7)]),
    choice: random.below(12),
    seconds: random.one([...pauses, 0, 5, 15, 15, 50, 90] as const),
  }));
  const lateShare = random.one([0, 0.5]);
  const steps = drawn.map((step) => ({ ...step, isAnsweredLate: isCommand(step.action) && random.chance(lateShare) }));
  return { seed, setup, steps };
}

export function describeSequence({ seed, setup, steps }: Sequence): string {
  const lines = steps.map(
    ({ action, on, choice, seconds, isAnsweredLate }) =>
      `  ${action} on ${on} (choice ${choice}${isAnsweredLate ? ', answered late' : ''}), then ${seconds} s`,
  );
  return [`seed ${seed}, ${JSON.stringify(setup)}`, ...lines].join('\n');
}
