import { type AdministratorOptions, asAdministrator } from '#cluster';
import { formatBytes, systemClock } from '#machinery';
import { alignColumns, type OutputOptions, printJson, terminalText } from '#terminal';
import { copyAgeMs, describeAge, findVolumeProblems, type ReplicatedVolume } from '#volumes/replicated';
import { findUnclaimedData, readClaimFacts, type UnclaimedData } from '../../../server';

/** A replicated volume in the JSON output of `nestor volume list` and `nestor status`. */
export interface VolumeSummary {
  readonly claim: string;
  readonly volume: string;
  /** The claim is gone, or has another volume by now. */
  readonly isReleased?: boolean;
  readonly bytes: number;
  readonly usedBytes?: number;
  readonly primary: string;
  readonly movingTo?: string;
  /** The age is null for a standby that has no copy yet. */
  readonly standbys: readonly { readonly node: string; readonly ageSeconds: number | null }[];
  /** How many snapshots failovers have kept. */
  readonly kept: number;
  readonly problem?: string;
}

/** `nestor volume list`. */
export async function listVolumes(
  options: AdministratorOptions & OutputOptions & { readonly unclaimed: boolean },
): Promise<void> {
  const facts = await asAdministrator(options, (client) => readClaimFacts(client));
  const unclaimed = findUnclaimedData(facts);
  const live = facts.replicatedVolumes.filter(({ spec }) => !spec.isDeleted && spec.deletedAt === undefined);
  const all = summarize(live, (node) => facts.readyNodes.includes(node));
  if (options.output === 'json') return printJson(options.unclaimed ? unclaimed : all);
  if (options.unclaimed)
    return console.log(unclaimed.length === 0 ? 'All data has a claim.' : describeUnclaimed(unclaimed));
  console.log(all.length === 0 ? 'There are no replicated volumes.' : describeSummaries(all));
  for (const { claim, problem } of all) if (problem !== undefined) console.log(`\n${claim}: ${terminalText(problem)}`);
  if (unclaimed.length > 0) console.log(`\n${describeUnclaimed(unclaimed)}`);
}

function describeUnclaimed(all: readonly UnclaimedData[]): string {
  const rows = all.map(({ claim = '-', state, deletedAt, volume, kind, size = '-', nodes }) =>
    [claim, state === 'deleted' ? `deleted ${deletedAt}` : state, kind, size, nodes.join(',') || '-', volume].map(
      (text) => terminalText(String(text)),
    ),
  );
  const table = alignColumns([['FORMER CLAIM', 'STATE', 'KIND', 'SIZE', 'ON', 'VOLUME'], ...rows]);
  return `${table}\nnestor volume undelete CLAIM or adopt VOLUME brings data back, and discard VOLUME deletes it.`;
}

export function summarize(volumes: readonly ReplicatedVolume[], isReady: (node: string) => boolean): VolumeSummary[] {
  const now = systemClock.now();
  const summaries = volumes.map((volume): VolumeSummary => {
    const {
      metadata,
      spec,
      status: { copies },
    } = volume;
    const [problem] = findVolumeProblems(volume, isReady, now);
    return {
      claim: spec.claim,
      volume: metadata.name,
      isReleased: spec.isReleased,
      bytes: spec.bytes,
      usedBytes: copies[spec.primary]?.usedBytes,
      primary: spec.primary,
      movingTo: spec.move?.to,
      standbys: spec.standbys.map((node) => {
        const ageMs = copyAgeMs(copies[node], isReady(node), now);
        return { node, ageSeconds: ageMs === Infinity ? null : ageMs / 1000 };
      }),
      kept: Object.values(copies).flatMap(({ kept = [] }) => kept).length,
      problem: problem && `${problem.summary}. Next: ${problem.nextStep}`,
    };
  });
  return summaries.sort(
    (a, b) => Number(a.isReleased ?? false) - Number(b.isReleased ?? false) || a.claim.localeCompare(b.claim),
  );
}

export function describeSummaries(volumes: readonly VolumeSummary[]): string {
  const rows = volumes.map((volume) => [
    volume.isReleased ? `none (${volume.volume})` : volume.claim,
    formatBytes(volume.bytes),
    volume.usedBytes === undefined ? '-' : formatBytes(volume.usedBytes),
    volume.primary + (volume.movingTo === undefined ? '' : ` (moving to ${volume.movingTo})`),
    volume.standbys
      .map(({ node, ageSeconds }) => `${node} (${describeAge((ageSeconds ?? Infinity) * 1000)})`)
      .join(', ') || 'none',
    String(volume.kept),
  ]);
  return alignColumns([['CLAIM', 'SIZE', 'USED', 'PRIMARY', 'STANDBYS', 'KEPT SNAPSHOTS'], ...rows]);
}
