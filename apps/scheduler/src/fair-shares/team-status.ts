import { type Team, type TeamLedger } from './team-ledger';

/** A team as metrics, events and the dashboard show it. Shares are parts of the cluster, from 0 to 1. */
export interface TeamStatus {
  readonly name: string;
  readonly weight: number;
  /** What the team may use while the others want what they want now. */
  readonly fairShare: number;
  /** What it uses of `dominantResource`. */
  readonly dominantShare: number;
  readonly dominantResource: string;
  /** By resource. */
  readonly usage: Readonly<Record<string, number>>;
  readonly pendingPods: number;
}

/** The teams that have pods, those with the most usage first. `pending` counts the waiting pods by namespace. */
export function teamStatuses(ledger: TeamLedger, pending: ReadonlyMap<string, number>): TeamStatus[] {
  const waiting = new Map<Team, number>();
  for (const [namespace, count] of pending) {
    const team = ledger.teamOf(namespace);
    waiting.set(team, (waiting.get(team) ?? 0) + count);
  }
  const teams = [...ledger.teams()].filter((team) => team.usage.size > 0 || waiting.has(team));
  const level = waterLevel(
    teams.map((team) => ({ weight: team.weight, demand: waiting.has(team) ? Infinity : ledger.share(team) })),
  );
  const statuses = teams.map((team): TeamStatus => {
    const { resource, ratio } = ledger.dominantShare(team.usage);
    return {
      name: team.name,
      weight: team.weight,
      fairShare: Math.min(1, level * team.weight),
      dominantShare: ratio,
      dominantResource: resource,
      usage: Object.fromEntries(ledger.ratios(team)),
      pendingPods: waiting.get(team) ?? 0,
    };
  });
  return statuses.sort((a, b) => b.dominantShare - a.dominantShare || a.name.localeCompare(b.name));
}

/**
 * The share for each unit of weight, by progressive filling: teams that want less leave the rest to the others. Assumes that all want the
 * same resource; otherwise each can have more.
 * @param teams `demand` is for each unit of weight
 */
function waterLevel(teams: readonly { readonly weight: number; readonly demand: number }[]): number {
  let [rest, weights] = [1, teams.reduce((sum, { weight }) => sum + weight, 0)];
  for (const { weight, demand } of teams.toSorted((a, b) => Math.min(a.demand, 1e9) - Math.min(b.demand, 1e9))) {
    if (demand > rest / weights) return rest / weights;
    rest -= demand * weight;
    weights -= weight;
  }
  return Infinity;
}

/** For the events of a waiting pod. */
export function describeTeam({ name, weight, fairShare, dominantShare, dominantResource }: TeamStatus): string {
  const percent = (ratio: number): string => `${Math.round(ratio * 100)}%`;
  return `Team ${name} (weight ${weight}) uses ${percent(dominantShare)} of the cluster's ${dominantResource}; its fair share is ${percent(fairShare)}.`;
}
