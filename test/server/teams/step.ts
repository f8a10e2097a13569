import { type Random } from '#testing';
import { type ServersLab } from '../servers-lab';

export type Team = 'shop' | 'blog';

/**
 * The server with the teams shop and blog. Each team has a namespace, a user with the role edit and a kubeconfig context of its own name, and
 * the domain `<team>.example.com`.
 */
export interface TwoTeams {
  readonly lab: ServersLab;
  /** A generator for this step alone, from the seed of the run. */
  readonly random: Random;
  /** Runs a shell script as the administrator, on the server. Rejects with its output if it fails. */
  readonly admin: (script: string) => Promise<string>;
  /** Runs a shell script as the team's user, on another machine. Its directory has `bin/busybox` and `www`, the files of an image. */
  readonly member: (team: Team, script: string) => Promise<string>;
  /** Signs the team's user in to the dashboard. @returns a function that gets a path, such as `/api/history/events` */
  readonly signIn: (team: Team) => Promise<(path: string) => Promise<string>>;
}

/**
 * One case of the seeded test. To add one, export it from a file of its own, and list it in `steps` of two-teams.spec.ts.
 * The seed decides the order, so a step must not depend on another. Afterwards shop's site and data must be as before.
 */
export interface Step {
  /** The behaviour, as the name of a test. */
  readonly name: string;
  run(teams: TwoTeams): Promise<void>;
}
