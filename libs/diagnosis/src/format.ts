import { type Cause, formatRef, type ObjectRef } from './cause';

const mostAffected = 6;

/** Plain text for a terminal or an error message, with an empty line between causes. A label replaces their severity. */
export function formatCauses(causes: readonly Cause[], label?: string): string {
  return causes.map((cause) => formatCause(cause, label ?? cause.severity.toUpperCase())).join('\n\n');
}

function formatCause({ object, summary, evidence, affected, nextStep }: Cause, label: string): string {
  const place = object.namespace === undefined ? '' : ` in ${object.namespace}`;
  const rows = [
    ...evidence.flatMap(({ source, text }) => text.split('\n').map((line) => row(source, line))),
    ...(affected.length === 0 ? [] : [row('affects', formatAffected(affected, object.namespace))]),
    row('next', nextStep),
  ];
  return [`${label} ${formatRef(object)}${place}: ${summary}`, ...rows].map(printable).join('\n');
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
