import { type AdministratorOptions } from '#cluster';
import { formatProblems } from '#diagnosis';
import { formatBytes, terminalText } from '#machinery';
import { type Standby, type UnclaimedData, type VolumeSummary } from '#servers-api';
import { alignColumns, type OutputOptions, printJson, terminalDialog } from '#terminal';
import { describeAge } from '#volumes/replicated';
import { VolumeCommands } from '../../../server';
import { findReader } from '../options/reader';

/** `nestor volume list`. */
export async function printVolumes(
  options: AdministratorOptions & OutputOptions & { readonly unclaimed: boolean },
): Promise<void> {
  const { volumes: all, unclaimed } = await new VolumeCommands(terminalDialog, options).list();
  if (options.output === 'json') return printJson(options.unclaimed ? unclaimed : all);
  if (options.unclaimed)
    return console.log(unclaimed.length === 0 ? 'All data has a claim.' : describeUnclaimed(unclaimed));
  console.log(all.length === 0 ? 'There are no replicated volumes.' : describeSummaries(all));
  const causes = all.flatMap(({ cause }) => cause ?? []);
  if (causes.length > 0) console.log(`\n${formatProblems(causes, { reader: await findReader(options, causes) })}`);
  for (const { claim, cause, problem } of all)
    if (cause === undefined && problem !== undefined) console.log(`\n${claim}: ${terminalText(problem)}`);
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
    describeUse(volume),
    volume.primary +
      (volume.isPrimaryReady === false ? ' (not ready)' : '') +
      (volume.movingTo === undefined ? '' : ` (moving to ${volume.movingTo})`),
    volume.standbys.map((standby) => `${standby.node} (${describeStandby(standby, volume)})`).join(', ') || 'none',
    String(volume.kept),
  ]);
  return alignColumns([['CLAIM', 'SIZE', 'USED', 'PRIMARY', 'STANDBYS', 'KEPT SNAPSHOTS'], ...rows]);
}

function describeUse({ usedBytes, isPrimaryReady }: VolumeSummary): string {
  if (isPrimaryReady === false) return 'unknown';
  return usedBytes === undefined ? '-' : formatBytes(usedBytes);
}

/** Only a machine that responds can confirm that a copy is current. */
function describeStandby({ ageSeconds, isReady }: Standby, { isPrimaryReady }: VolumeSummary): string {
  if (isReady === false) return 'unknown';
  if (ageSeconds === 0 && isPrimaryReady === false) return 'as of the last contact';
  return describeAge((ageSeconds ?? Infinity) * 1000);
}

/** `nestor volume snapshots`. */
export async function printSnapshots(claim: string, options: AdministratorOptions & OutputOptions): Promise<void> {
  const all = await new VolumeCommands(terminalDialog, options).listSnapshots(claim);
  if (options.output === 'json') return printJson(all);
  if (all.length === 0)
    return console.log(
      `${claim} has no snapshots. A Compose release takes one before it changes the data. A replicated volume also gets one each hour, and with nestor volume snapshot.`,
    );
  const rows = all.map(({ name, time, kind, nodes }) => [name, time, kind, nodes.join(', ')]);
  console.log(alignColumns([['SNAPSHOT', 'TIME', 'KIND', 'SERVERS'], ...rows]));
}
