import { type Connection } from '#client';
import { type Clock } from '#machinery';

/** Options for `startOperator`. They also have a `logger`, whose warnings become part of the report. */
export interface OperatorEnvironment {
  readonly connection: Connection;
  readonly clock: Clock;
  readonly random: () => number;
}

/** What `explore` needs of a running operator. */
export interface ExploredOperator {
  /** Whether it does nothing until an event arrives or a timer fires. */
  isIdle(): boolean;
  /** Ends it at once, without waiting for the clock. */
  kill(): Promise<void>;
}

export const faultKinds = [
  'down',
  'crash before',
  'crash after',
  'stale from',
  'miss from',
  'error at',
  'lost response to',
  'conflict at',
] as const;
export type FaultKind = (typeof faultKinds)[number];

/** Needs either `start` or `command`. */
export interface Scenario {
  /** Starts the operator, also after each crash: `(options) => startOperator(MyOperator, options)`. */
  readonly start?: (options: OperatorEnvironment) => Promise<ExploredOperator>;
  /** A program and its arguments: an operator in any language, which finds the cluster through `KUBECONFIG`. */
  readonly command?: readonly string[];
  /** After how long without a request or an event `command` counts as idle. Default `'300ms'`. */
  readonly idleTime?: number | string;
  /** What a user does, by name and in order. A step need not wait for its effects. */
  readonly steps: Readonly<Record<string, () => unknown>>;
  /** Called before each run, to reset what the operator changes outside the cluster. */
  readonly reset?: () => unknown;
  /** Throws if something is wrong, also outside the cluster. Called after a step, when the operator has caught up. */
  readonly check?: (step: string) => unknown;
  /** Throws if something is wrong that must never be. Called after each write of the operator. */
  readonly invariant?: () => unknown;
  /** Differences to accept. Each is searched in texts such as `ConfigMap default/a` and `ConfigMap default/a .data.key`. */
  readonly ignore?: readonly (string | RegExp)[];
  /** The time for retries and requeues after each step: by the cluster's clock, or real time for `command`. Default `'5s'`. */
  readonly settleTime?: number | string;
  /** Runs only the fault that a report has named. */
  readonly replay?: string;
  /** The kinds of faults to try. Default: all. */
  readonly faults?: readonly FaultKind[];
  /** Called before each run with a fault. `number` counts from 1. */
  readonly onRun?: (fault: string, number: number, total: number) => void;
}

export interface Exploration {
  /** The number of runs with a fault. */
  readonly runs: number;
  /** The faults that never happened, because their runs took another course before them. */
  readonly unreached: readonly string[];
}

export interface ExplorationOutcome extends Exploration {
  /** Of the shortest run that has gone wrong. */
  readonly failure?: { readonly report: string; readonly replay: string };
}

/** A run has gone wrong. The message has its sequence. */
export class ExplorationError extends Error {
  override readonly name = 'ExplorationError';

  constructor(
    /** The message without the hint at `replay`. */
    readonly report: string,
    /** For the option `replay`. */
    readonly replay: string,
  ) {
    super(`${report}\n\nTo run only this sequence, add the option\n  replay: ${JSON.stringify(replay)}`);
  }
}
