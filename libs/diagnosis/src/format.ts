import { formatStep, type Reader } from './advice';
import { formatRef, type ObjectRef, type Problem } from './problem';

const mostAffected = 6;

interface FormatOptions {
  /** Replaces the severity. */
  readonly label?: string;
  readonly reader?: Reader;
}

/** Plain text for a terminal or an error message, with an empty line between problems. */
export function formatProblems(causes: readonly Problem[], options: FormatOptions = {}): string {
  return causes.map((cause) => formatProblem(cause, options)).join('\n\n');
}

/** The summary and the evidence in one line, without a full stop. */
export function summarizeWithEvidence({ summary, evidence }: Problem): string {
  const quotations = evidence.map(({ text }) => text.replace(/\s*\n\s*/g, ' ')).join('; ');
  return summary.replace(/\.$/, '') + (quotations && ` (${quotations})`);
}

/** The subject, the summary and the evidence in one line, for alerts, logs and the text fields of JSON. */
export function summarizeProblem(problem: Problem): string {
  return `${formatSubject(problem.object)}: ${summarizeWithEvidence(problem)}`;
}

/** The next step and all commands in one line. */
export function summarizeAdvice({ nextStep, steps }: Problem, reader?: Reader): string {
  return [nextStep, steps.map((step) => formatStep(step, reader)).join('; ')].join(' ').trim();
}

/** A whole problem in one line. */
export function formatProblemLine(problem: Problem, reader?: Reader): string {
  return `${summarizeProblem(problem)}. Next: ${summarizeAdvice(problem, reader)}`;
}

function formatProblem(cause: Problem, { label = cause.severity.toUpperCase(), reader }: FormatOptions): string {
  const { object, summary, evidence, affected, nextStep, steps } = cause;
  const rows = [
    ...evidence.flatMap(({ source, text }) => text.split('\n').map((line) => row(source, line))),
    ...(affected.length === 0 ? [] : [row('affects', formatAffected(affected, object.namespace))]),
    row('next', nextStep),
    ...steps.map((step) => row('step', formatStep(step, reader))),
  ];
  return [`${label} ${formatSubject(object)}: ${summary}`, ...rows].map(printable).join('\n');
}

function formatSubject(object: ObjectRef): string {
  return object.namespace === undefined ? formatRef(object) : `${formatRef(object)} in ${object.namespace}`;
}

function row(label: string, text: string): string {
  return `  ${`${label}:`.padEnd(9)}${text}`;
}

function formatAffected(affected: readonly ObjectRef[], home: string | undefined): string {
  const named = (ref: ObjectRef): string =>
    ref.namespace === undefined || ref.namespace === home ? formatRef(ref) : `${formatRef(ref)} in ${ref.namespace}`;
  const pods = affected.filter(({ kind }) => kind === 'Pod');
  const others = affected.filter(({ kind }) => kind !== 'Pod');
  const names = others.slice(0, mostAffected).map(named);
  if (others.length > mostAffected) names.push(`${others.length - mostAffected} more`);
  return [...names, ...(pods.length > 1 ? [`${pods.length} pods`] : pods.map(named))].join(', ');
}

/** Logs and events may hold escape sequences, which must not reach a terminal. */
function printable(line: string): string {
  return line.replaceAll(/\p{Cc}\[[\d;]*m/gu, '').replaceAll(/[\p{Cc}\p{Bidi_Control}]/gu, ' ');
}
