import { type english } from './english';
import { formatSpan } from './format-times';
import { type Phase, type Step, type Timeline } from './timeline';

type Texts = typeof english;

/** A controller that runs needs milliseconds. */
const SLOW_CONTROLLER_MS = 2000;
const podPhases: readonly Phase[] = [
  'schedule',
  'prepare',
  'pull',
  'init',
  'start',
  'pull-and-start',
  'probe',
  'report',
  'unrecorded',
];

/** How long the rollout took, and where the time went. */
export function summarize(timeline: Timeline, t: Texts): string[] {
  const { state, duration, totals, longestPhase, longestPhaseOfEarlierPods } = timeline;
  const revision = timeline.revision === undefined ? t.newRevision : t.revision(timeline.revision);
  const areAllKept = timeline.notes.some(({ id }) => id === 'pods-kept');
  if (duration === undefined) return [areAllKept ? t.rolledOut(revision) : t.noSteps(revision)];
  const headline = t[state === 'paused' ? 'pausedAfter' : state](revision, formatSpan(duration));
  const longest = totals.find(({ phase }) => phase === longestPhase);
  if (longest === undefined) return [headline, t.noLongest];
  const sentences = [headline, t.longest(t[longest.phase], formatSpan(longest.duration))];
  if (longest.phase === 'strategy' && longestPhaseOfEarlierPods !== undefined)
    sentences.push(t.earlierPods(t[longestPhaseOfEarlierPods]));
  if (longest.phase === 'controller' && longest.duration.minMs > SLOW_CONTROLLER_MS) sentences.push(t.slowController);
  return sentences;
}

export function describeStep({ phase, subject, isRunning }: Step, t: Texts): string {
  const text = subject === undefined ? t[`${phase}Step`] : `${t[`${phase}Step`]} (${subject})`;
  return isRunning ? t.running(text) : text;
}

export function describeNotes({ notes }: Timeline, t: Texts): string[] {
  return notes.map((note) => {
    if ('count' in note) return t[note.id](note.count);
    if ('message' in note) return t[note.id](note.message);
    if ('pod' in note) return t[note.id](note.pod);
    if (!('node' in note)) return t[note.id];
    const ms = Math.abs(note.aheadMs);
    return t[note.aheadMs > 0 ? 'clockAhead' : 'clockBehind'](note.node, formatSpan({ minMs: ms, maxMs: ms }));
  });
}

/** The phases that any of the listed pods went through, in their order. */
export function podColumns({ pods }: Timeline): Phase[] {
  return podPhases.filter((column) => pods.some(({ phases }) => phases.some(({ phase }) => phase === column)));
}
