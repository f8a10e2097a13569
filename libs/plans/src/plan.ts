import { UserError } from '#machinery';
import { type Risk } from './risk';

/** Something that a plan deletes or replaces. */
export interface Deletion {
  readonly what: string;
  /** Completes "To bring it back:", with a command if there is one. Absent if it cannot be brought back. */
  readonly wayBack?: string;
}

/**
 * What a command is about to do. A command extends it with the fields that its steps need.
 * A confirmation is bound to all fields here except `notes`, so the other fields must not contain ages or the present time.
 */
export interface Plan {
  /** Names the operation, such as `rollback`. */
  readonly kind: string;
  /** What the command does, in sentences. */
  readonly lines: readonly string[];
  /** Sentences that can change while the plan stays the same, such as the age of a copy, or the error of a connection. */
  readonly notes?: readonly string[];
  /** A terminal asks about these. Otherwise the command is refused, unless `--accept` names each of them. */
  readonly risks?: readonly Risk[];
  readonly deletes?: readonly Deletion[];
  readonly keeps?: readonly string[];
  /** What may be missing afterwards, although the command does not delete it. */
  readonly loses?: readonly string[];
  /** What the plan could not find out. */
  readonly unknown?: readonly string[];
  /** The UIDs, generations and other identities that tell the objects in the text from later ones with the same names. Never printed. */
  readonly reliesOn?: unknown;
  /** Asked on a terminal. Absent if the plan neither deletes nor replaces data. */
  readonly question?: string;
  /** The question is also asked without a terminal, and its answer is read from standard input. */
  readonly asksScripts?: boolean;
}

/** The result of planning if the command must not run. Nothing has been changed. */
export interface Refusal<Reason extends string = string> {
  readonly kind: 'refusal';
  readonly reason: Reason;
  /** What is wrong, and what to do next. */
  readonly message: string;
}

export function refuse<Reason extends string>(reason: Reason, message: string): Refusal<Reason> {
  return { kind: 'refusal', reason, message };
}

/** @throws UserError if the outcome is a refusal */
export function unlessRefused<Outcome extends { readonly kind: string }>(outcome: Outcome): Exclude<Outcome, Refusal> {
  if (outcome.kind === 'refusal' && 'message' in outcome) throw new UserError(String(outcome.message));
  return outcome as Exclude<Outcome, Refusal>;
}
