import { formatTime } from '#machinery';
import { nameRisk, type Risk } from '#plans';
import { type BackupSummary, listBackupGaps } from '#servers-api';
import { isBackupOf, parseBackupName } from '../../../backups/backup-catalog';
import { type BackupChoice } from '../../../backups/list-location';
import { isInHistory } from '../../../backups/restore-origin';

/**
 * The ways in which the backup that was chosen from a location may not be the one that the user means.
 * @param clusters the IDs of the backup's cluster, and of those from which it was restored
 */
export function findChoiceRisks({ url, candidates }: BackupChoice, clusters: readonly string[]): Risk[] {
  const chosen = candidates.find((backup) => backup.url === url);
  if (chosen === undefined) return [];
  const cluster = parseBackupName(chosen.name)?.cluster ?? '';
  const own = candidates.filter(({ name }) => isBackupOf(cluster, name));
  // An original that has taken backups after this cluster's first one still ran then, so this cluster may be a drill.
  const origin = { clusters, restoredAt: (own[0] ?? chosen).createdAt };
  const foreign = candidates.findLast((backup) => !isInHistory(backup, cluster, origin));
  const latest = own.at(-1) ?? chosen;
  const risks: Risk[] = [];
  if (latest !== chosen) {
    const [gap, ...more] = listBackupGaps(latest);
    risks.push({
      name: nameRisk('older-backup', chosen.name),
      harm: `All data goes back to ${timeOf(chosen)}, because all later backups are incomplete. The latest is of ${timeOf(latest)}, and its flaw is: ${gap}${more.length > 0 ? `, and ${more.length} more` : ''}`,
      safeWay: `To restore that one, name it: ${latest.url}`,
    });
  }
  if (foreign !== undefined)
    risks.push({
      name: nameRisk('choose-cluster', cluster),
      harm: `The location has backups of several clusters, and this restores the cluster ${cluster}, whose server ${chosen.server} wrote the latest complete one. Another cluster's server ${foreign.server} wrote ${foreign.url}`,
      safeWay: 'Name the backup that you mean; nestor server backup list prints those of a location',
    });
  return risks;
}

function timeOf({ createdAt }: BackupSummary): string {
  return formatTime(Date.parse(createdAt));
}
