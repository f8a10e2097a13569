import { terminalText } from '#machinery';
import { type Deletion, type Plan } from './plan';
import { type Risk } from './risk';

export function formatPlan(plan: Plan): string {
  const { lines, notes = [], risks = [], deletes = [], keeps = [], loses = [], unknown = [] } = plan;
  return (
    [...lines, ...notes].join('\n') +
    formatList('What is deleted', deletes.map(describeDeletion)) +
    formatList('What is kept', keeps) +
    formatList('What may be lost', loses) +
    formatList('What is not known', unknown) +
    formatList('Risks', risks.map(describeRisk))
  );
}

/** A line break, the heading, and one line for each entry. Empty without entries. */
export function formatList(heading: string, entries: readonly string[]): string {
  return entries.length === 0 ? '' : `\n${heading}:${entries.map((entry) => `\n  - ${terminalText(entry)}`).join('')}`;
}

function describeDeletion({ what, wayBack }: Deletion): string {
  return `${what}. ${wayBack === undefined ? 'It cannot be brought back' : `To bring it back: ${wayBack}`}`;
}

function describeRisk({ name, harm, safeWay, flag = `--accept ${name}` }: Risk): string {
  return `${harm}. ${safeWay === undefined ? '' : `${safeWay}. `}(${flag})`;
}
