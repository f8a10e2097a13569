// Decides which of a namespace's releases run, wait and end. It does no I/O.
import { describeRelease, isFinished, type Release, type ReleasePhase } from '#compose/releases';
import { compareText, type Stored } from '#machinery';

/** Each running release reads its project after each change, so one namespace must not run any number of them. */
const MAX_RUNNING_IN_NAMESPACE = 4;
const KEPT_FINISHED = 10;

export type Decision = { readonly release: Stored<Release> } & (
  | { readonly action: 'run' | 'delete' }
  | { readonly action: 'wait'; readonly message: string }
  | { readonly action: 'end'; readonly phase: ReleasePhase; readonly message: string }
);

export interface QueueFacts {
  readonly releases: readonly Stored<Release>[];
  /** The UIDs of the releases that this process is carrying out. The cache may not show their start yet. */
  readonly running: ReadonlySet<string>;
  /** When the store last went back in time. */
  readonly recoveredAt?: string;
}

/** The decisions must be applied in their order, so that a release has ended before its successor runs. */
export function decideQueue(facts: QueueFacts): Decision[] {
  const hasStarted = ({ metadata, status }: Stored<Release>): boolean =>
    facts.running.has(metadata.uid) || (status?.phase ?? 'Waiting') !== 'Waiting';
  const sorted = facts.releases.toSorted(
    (a, b) =>
      compareText(a.spec.submittedAt ?? '', b.spec.submittedAt ?? '') || compareText(a.metadata.name, b.metadata.name),
  );
  const decisions: Decision[] = [];
  const heads: Stored<Release>[] = [];
  for (const ofProject of Map.groupBy(sorted, ({ spec }) => spec.project).values()) {
    for (const release of ofProject.filter(isFinished).slice(0, -KEPT_FINISHED))
      decisions.push({ action: 'delete', release });
    const unfinished = ofProject.filter((one) => !isFinished(one));
    const queue = unfinished.filter((release, index) => {
      const mustCleanUp = hasStarted(release) || hasReplacedHalfway(release, ofProject);
      const ending = findEnding(release, mustCleanUp, unfinished.slice(index + 1), facts.recoveredAt);
      if (ending !== undefined) decisions.push({ action: 'end', release, ...ending });
      return ending === undefined;
    });
    const head = queue.find(hasStarted) ?? queue[0];
    if (head === undefined) continue;
    heads.push(head);
    for (const release of queue.filter((one) => one !== head))
      decisions.push({ action: 'wait', release, message: `Waiting for ${describeRelease(head)}` });
  }
  const startedFirst = [...heads.filter(hasStarted), ...heads.filter((one) => !hasStarted(one))];
  for (const [index, release] of startedFirst.entries())
    decisions.push(
      index < MAX_RUNNING_IN_NAMESPACE || hasStarted(release)
        ? { action: 'run', release }
        : { action: 'wait', release, message: 'Waiting for the releases of other projects in the namespace' },
    );
  return decisions;
}

/** Whether the release has ended a predecessor that had begun. */
function hasReplacedHalfway(release: Stored<Release>, ofProject: readonly Stored<Release>[]): boolean {
  const earlier = ofProject.slice(0, ofProject.indexOf(release));
  const predecessor = earlier.findLast(({ status }) => status?.startDigest !== undefined);
  return release.spec.replaces === true && predecessor?.status?.phase === 'Replaced';
}

/** Undefined if the release goes on. A cancelled release goes on too if it has to clean up. */
function findEnding(
  { spec }: Stored<Release>,
  mustCleanUp: boolean,
  later: readonly Stored<Release>[],
  recoveredAt: string | undefined,
): { phase: ReleasePhase; message: string } | undefined {
  if (Date.parse(spec.submittedAt ?? '') < Date.parse(recoveredAt ?? '')) {
    const cause = 'The cluster was restored or recovered before this release had finished, so its Jobs may have run.';
    const advice = 'Check the data, and then run nestor compose up or nestor compose rollback.';
    return { phase: 'Interrupted', message: `${cause} ${advice}` };
  }
  const successor = later.findLast((one) => one.spec.replaces === true && one.spec.cancel === undefined);
  // The successor would find some of its volumes deleted, and others not.
  const isRemoving = spec.down !== undefined && mustCleanUp;
  if (successor !== undefined && !isRemoving)
    return { phase: 'Replaced', message: `This release was replaced by ${describeRelease(successor)}.` };
  if (spec.cancel === undefined || mustCleanUp) return undefined;
  const reason = spec.cancel === 'down' ? ' Somebody is taking the project down.' : '';
  return { phase: 'Cancelled', message: `This release was cancelled before it started, and changed nothing.${reason}` };
}
