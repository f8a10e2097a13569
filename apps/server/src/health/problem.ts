export interface Problem {
  /** Stays the same while the problem lasts, even if its text changes: `nodes/host1/DiskPressure`. */
  readonly id: string;
  readonly summary: string;
  /** What to do, with a command. */
  readonly nextStep: string;
}
