import { relative, sep } from 'node:path';
import { version } from '#cluster';
import { formatProblems, formatRef, summarizeAdvice } from '#diagnosis';
import { type CheckReport, type LocatedCause, type Location } from '#diagnosis/check';
import { countOf, terminalText } from '#machinery';

const levels = { critical: 'error', warning: 'warning' } as const;
const at = ({ file, line }: Location): string => `${terminalText(file)}:${line}:`;
const messageOf = (cause: LocatedCause): string =>
  `${formatRef(cause.object)}: ${cause.summary}\n${summarizeAdvice(cause)}`;

export function* textLines(
  { causes, assumptions, unchecked, leniencies, suppressed }: CheckReport,
  objects: number,
): Iterable<string> {
  for (const cause of causes) {
    // The simulated pods have names that the real ones will not have.
    const affected = cause.affected.filter(({ kind }) => kind !== 'Pod');
    yield `${at(cause)} ${formatProblems([{ ...cause, affected }])}\n  id:      ${cause.id}\n`;
  }
  for (const cause of suppressed) yield `${at(cause)} note: ${cause.id} is suppressed: ${terminalText(cause.reason)}`;
  for (const cause of assumptions)
    yield `${at(cause)} note: depends on your cluster. In the simulation: ${terminalText(cause.summary)}`;
  for (const note of leniencies)
    yield `${at(note)} note: ${terminalText(formatRef(note.object))} relies on Nestor. ${note.summary}`;
  for (const object of unchecked.filter((one) => one === unchecked.find(({ kind }) => kind === one.kind)))
    yield `${at(object)} note: ${terminalText(object.kind)} is not validated, because its CRD is not among the manifests.`;
  yield `${causes.length === 0 ? 'No problems' : countOf(causes.length, 'cause')} found in ${countOf(objects, 'object')}.`;
}

/** Workflow commands of GitHub Actions. A line break in a manifest's text must not begin another command. */
export function githubLines({ causes }: CheckReport): string[] {
  return causes.map((cause) => {
    const file = repositoryPath(cause).replace(/[%:,\p{Cc}]/gu, encodeURIComponent);
    const message = messageOf(cause).replace(/[%\p{Cc}]/gu, encodeURIComponent);
    return `::${levels[cause.severity]} file=${file},line=${cause.line},title=${cause.id}::${message}`;
  });
}

/** A log in SARIF 2.1.0. It omits suppressed findings, because GitHub ignores `suppressions` and would show them as open. */
export function toSarif({ causes }: CheckReport): object {
  const toResult = (cause: LocatedCause): object => {
    const uri = repositoryPath(cause).split(sep).map(encodeURIComponent).join('/');
    return {
      ruleId: cause.id,
      level: levels[cause.severity],
      // Square brackets would make a link.
      message: { text: messageOf(cause).replace(/[[\]]/g, '\\$&') },
      locations: [{ physicalLocation: { artifactLocation: { uri }, region: { startLine: cause.line } } }],
    };
  };
  const rules = [...new Set(causes.map(({ id }) => id))].map((id) => ({ id }));
  const results = causes.map(toResult);
  return { version: '2.1.0', runs: [{ tool: { driver: { name: 'nestor check', version, rules } }, results }] };
}

function repositoryPath({ file }: Location): string {
  return relative(process.env['GITHUB_WORKSPACE'] ?? process.cwd(), file);
}
