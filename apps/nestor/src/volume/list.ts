import { type AdministratorOptions } from '#cluster';
import { formatBytes, terminalText } from '#machinery';
import { type UnclaimedData } from '#servers-api';
import { alignColumns, type OutputOptions, printJson, terminalDialog } from '#terminal';
import { describeAge, type VolumeSummary } from '#volumes/replicated';
import { VolumeCommands } from '../../../server';

/** `nestor volume list`. */
export async function printVolumes(
  options: AdministratorOptions & OutputOptions & { readonly unclaimed: boolean },
): Promise<void> {
  const { volumes: all, unclaimed } = await new VolumeCommands(terminalDialog, options).list();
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
      String,
    ),
  );
  const table = alignColumns([['FORMER CLAIM', 'STATE', 'KIND', 'SIZE', 'ON', 'VOLUME'], ...rows]);
  return `${table}\nnestor volume undelete CLAIM or adopt VOLUME brings data back, and discard VOLUME deletes it.`;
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

/** `nestor volume snapshots`. */
export async function printSnapshots(claim: string, options: AdministratorOptions & OutputOptions): Promise<void> {
  const all = await new VolumeCommands(terminalDialog, options).listSnapshots(claim);
  if (options.output === 'json') return printJson(all);
  if (all.length === 0)
    return console.log(
      `${claim} has no snapshots. Each hour's last state becomes one when that hour is over, and nestor volume snapshot takes one now.`,
    );
  const rows = all.map(({ name, time, kind, nodes }) => [name, time, kind, nodes.join(', ')]);
  console.log(alignColumns([['SNAPSHOT', 'TIME', 'KIND', 'SERVERS'], ...rows]));
}
