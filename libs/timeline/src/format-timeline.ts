import { terminalText } from '#machinery';
import {
  describeNotes,
  describeStep,
  english,
  formatMoment,
  formatSpan,
  podColumns,
  summarize,
  type Timeline,
} from '#timeline/texts';

type FormatTable = (rows: readonly (readonly string[])[]) => string;

/** The text of `nestor timeline`. @param formatTable aligns columns, and makes control characters visible */
export function formatTimeline(timeline: Timeline, formatTable: FormatTable): string {
  const problems = timeline.steps.flatMap(({ phase, problem }) => (problem ? `${english[phase]}: ${problem}` : []));
  const lines = (texts: readonly string[]): string => texts.map(terminalText).join('\n');
  const paragraphs = [
    lines(summarize(timeline, english)),
    formatSteps(timeline, formatTable),
    lines(problems.map((problem) => `Reported for ${problem}`)),
    formatPods(timeline, formatTable),
    lines(describeNotes(timeline, english)),
  ];
  return paragraphs.filter(Boolean).join('\n\n');
}

function formatSteps({ request, steps }: Timeline, formatTable: FormatTable): string {
  const rows = steps.map((step) => [
    formatMoment(step.start),
    formatSpan(step.duration),
    english[step.phase],
    step.service ? english[step.service] : '',
    describeStep(step, english),
  ]);
  if (request) rows.unshift([formatMoment(request.at), '', 'request', request.manager ?? '', english.request]);
  return rows.length === 0 ? '' : formatTable([['START', 'TOOK', 'PHASE', 'WHO', 'WHAT'], ...rows]);
}

function formatPods(timeline: Timeline, formatTable: FormatTable): string {
  const { pods, podCount } = timeline;
  if (pods.length === 0) return '';
  const columns = podColumns(timeline);
  const header = ['POD', 'NODE', 'CREATED', ...columns.map((phase) => english[phase].toUpperCase()), 'READY AFTER'];
  const rows = pods.map(({ name, node = '<none>', created, phases, isDone, duration }) => {
    const cells = columns.map((column) => phases.find(({ phase }) => phase === column)?.duration);
    const total = isDone ? formatSpan(duration) : 'not ready';
    return [name, node, formatMoment(created), ...cells.map((cell) => (cell ? formatSpan(cell) : '')), total];
  });
  const title = pods.length < podCount ? `${english.somePods(pods.length, podCount)}:\n` : '';
  return title + formatTable([header, ...rows]);
}
