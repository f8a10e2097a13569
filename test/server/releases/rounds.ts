// Draws the rounds of two-people.long.ts. All choices are made here, so the timing of a run does not change them.
import { type Random } from '#testing';

export const PEOPLE = ['ann', 'bob'] as const;
export type Person = (typeof PEOPLE)[number];

export interface Action {
  readonly verb: 'up' | 'rollback' | 'cancel' | 'run';
  /** The pause before the action. */
  readonly delayMs: number;
  /** For `up` and `run`: the value of the services' variable, and the subject of the Git commit. No two actions have the same. */
  readonly version: string;
  readonly flaw: 'none' | 'crashes' | 'migration fails';
  readonly migrationSeconds: number;
  /** Whether the person first uploads another image under the same name. */
  readonly uploadsImage: boolean;
  readonly replaces: boolean;
  /** Which of the person's two clones the command runs in. */
  readonly directory: number;
  /** Whether the person first gets the others' commits. Otherwise the clone may be stale. */
  readonly pulls: boolean;
  /** `stale`: the clone's `.env` stays as it is. `current`: it gets the newest password. `rotated`: it gets a new one. */
  readonly password: 'stale' | 'current' | 'rotated';
  readonly isBuilderDown: boolean;
  /** For `rollback`: whether it has `--keep-secrets`. */
  readonly keepsSecrets: boolean;
  /** For `rollback`: how many deployed releases to go back from the newest. Undefined: the command gets no number. */
  readonly stepsBack: number | undefined;
  /** Undefined if the command runs to its end. */
  readonly interruption: { readonly signal: 'SIGINT' | 'SIGKILL'; readonly afterMs: number } | undefined;
}

export interface Fault {
  readonly kind: 'kill controllers' | 'reset connections' | 'drop packets';
  /** The pause before the fault. */
  readonly delayMs: number;
  /** How long the network is faulty. */
  readonly durationMs: number;
}

/** Each person takes their actions one after another, beside the other person and the faults. */
export interface Round extends Readonly<Record<Person, readonly Action[]>> {
  readonly faults: readonly Fault[];
}

export function drawRound(random: Random, number: number): Round {
  const drawActions = (person: Person): Action[] =>
    Array.from({ length: random.between(1, 3) }, (_, index) => drawAction(random, `${person}-${number}-${index + 1}`));
  const faults = Array.from({ length: random.between(0, 2) }, (): Fault => ({
    kind: random.one(['kill controllers', 'reset connections', 'drop packets'] as const),
    delayMs: random.between(1000, 8000),
    durationMs: random.between(500, 4000),
  }));
  return { ann: drawActions('ann'), bob: drawActions('bob'), faults };
}

function drawAction(random: Random, version: string): Action {
  const verb = random.one(['up', 'up', 'up', 'up', 'up', 'rollback', 'rollback', 'cancel', 'run'] as const);
  const interruption = { signal: random.one(['SIGINT', 'SIGKILL'] as const), afterMs: random.between(500, 5000) };
  return {
    verb,
    // A `cancel` at the start of a round would find no release.
    delayMs: random.below(3000) + (verb === 'cancel' ? 2000 : 0),
    version,
    flaw: verb === 'up' ? random.one(['none', 'none', 'none', 'crashes', 'migration fails'] as const) : 'none',
    migrationSeconds: random.between(0, 4),
    uploadsImage: verb === 'up' && random.chance(0.4),
    replaces: random.chance(0.4),
    directory: random.below(2),
    pulls: random.chance(0.7),
    password: random.one(['stale', 'stale', 'current', 'current', 'current', 'rotated', 'rotated'] as const),
    isBuilderDown: random.chance(0.15),
    keepsSecrets: random.chance(0.5),
    stepsBack: random.chance(0.5) ? random.between(0, 2) : undefined,
    interruption: random.chance(0.25) ? interruption : undefined,
  };
}
