// What the user can do after a failed release, as sentences and commands. It does no I/O.
import { formatKey } from '#machinery';
import { serviceOf } from '../state/project-objects';
import { type ReleaseRecord } from '../state/records';
import { type LiveWorkload } from '../state/service-state';
import { formatImages } from '../up/describe-changes';
import { type ClaimSnapshot } from './upgraded-data';

export interface ReturnFacts {
  readonly namespace: string;
  /** The last release that worked. */
  readonly target: ReleaseRecord;
  /** The data owners that keep their new image. */
  readonly kept: readonly LiveWorkload[];
  /** The data owners that have another image too, and have not started it. */
  readonly unstarted: readonly LiveWorkload[];
  /** The snapshots from before the new images of `kept`. Undefined if some of their data has none. */
  readonly snapshots: readonly ClaimSnapshot[] | undefined;
  /** The names of the risks that the rollback to the target has. */
  readonly risks: readonly string[];
}

/** `db keeps postgres:18` */
export function describeKept(kept: readonly LiveWorkload[]): string {
  return kept.map((one) => `${serviceOf(one)} keeps ${formatImages(one)}`).join(', and ');
}

/**
 * The order of the commands matters. The owners stop first, because the new image would convert the returned data again, and the earlier
 * image must never see the converted data.
 */
export function adviseReturn({ namespace, target, kept, unstarted, snapshots, risks }: ReturnFacts): string[] {
  // `--no-jobs` would leave out an owner that is a Job.
  const flags = [
    ...(kept.some(({ kind }) => kind === 'Job') ? [] : ['--no-jobs']),
    ...risks.map((name) => `--accept ${name}`),
  ];
  const rollback = `nestor compose rollback ${target.number} ${flags.join(' ')}`.trim();
  const caution = `${unstarted.map(serviceOf).join(', ')} has not started its new image, and keeps trying. Check with nestor compose ps that this is still so before you return.`;
  const cautions = unstarted.length > 0 ? [caution] : [];
  if (kept.length === 0) return [...cautions, `Return to the last release that worked with: ${rollback}`];
  const names = kept.map(serviceOf);
  const reason = `A new image of ${names.join(', ')} has started, and may have converted the data, so Nestor does not put the earlier one back. To go on with the new one, correct the files, and run: nestor compose up`;
  if (snapshots === undefined)
    return [
      ...cautions,
      reason,
      `There is no snapshot of that data from before. Restore a backup, or, only if the earlier image can read the data, run: ${rollback}`,
    ];
  return [
    ...cautions,
    reason,
    `To return both the data and the image to release ${target.number}, which takes all later writes out of use, run in this order:`,
    `  nestor compose stop ${names.join(' ')}`,
    ...formatVolumeRollbacks(namespace, snapshots),
    `  ${rollback}`,
  ];
}

/** @param hasReplaced whether the release has replaced another one */
export function adviseAfterJobs(
  namespace: string,
  snapshots: readonly ClaimSnapshot[],
  hasReplaced: boolean,
): string[] {
  if (snapshots.length === 0) return [];
  const afterReplacement =
    'That data includes what a replaced release has written. The snapshots from before that one are in: nestor compose releases --format json';
  return [
    'The volumes keep what this release has written. Only if that has harmed the data: this brings back the data from before the release, and takes all later writes out of use:',
    ...formatVolumeRollbacks(namespace, snapshots),
    ...(hasReplaced ? [afterReplacement] : []),
  ];
}

/** One command returns all claims whose snapshots have the same name. */
function formatVolumeRollbacks(namespace: string, snapshots: readonly ClaimSnapshot[]): string[] {
  return [...Map.groupBy(snapshots, ({ snapshot }) => snapshot)].map(
    ([snapshot, [first]]) => `  nestor volume rollback ${formatKey(namespace, first!.claim)} ${snapshot}`,
  );
}
