import { createProblem, machineRef, type Problem, quote } from '#diagnosis';

/** What a module of the supervisor says about itself, for `nestor status`. */
export interface ModuleStatus {
  /** For people. */
  readonly lines: readonly string[];
  readonly problems: readonly Problem[];
  /** For `--output json`. */
  readonly details?: unknown;
}

/** The problems that need nothing but the name of their server, and the error as evidence. */
type FailureId =
  | 'dashboard-domain-failing'
  | 'firewall-not-loaded'
  | 'server-certificates-not-renewed'
  | 'settings-invalid'
  | 'store-backup-failed'
  | 'uploaded-image-missing';

/** One problem with all the errors, or none if there is no error. */
export function describeFailure(id: FailureId, machine: string, ...errors: readonly (string | undefined)[]): Problem[] {
  const evidence = quote('error', ...errors);
  return evidence.length === 0 ? [] : [createProblem(id, machineRef(machine), { machine }, { evidence })];
}
