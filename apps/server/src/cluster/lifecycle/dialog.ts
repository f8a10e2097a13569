export const dryRunNote = 'This was a dry run. Nothing was changed.';

/** A heading and its entries on the following lines. Empty without entries. */
export function formatList(heading: string, entries: readonly string[]): string {
  return entries.length === 0 ? '' : `\n${heading}:${entries.map((entry) => `\n  - ${entry}`).join('')}`;
}

export function describeConsequences(plan: Record<'keeps' | 'loses' | 'unknown', readonly string[]>): string {
  return (
    formatList('What is kept', plan.keeps) +
    formatList('What may be lost', plan.loses) +
    formatList('What is not known', plan.unknown)
  );
}

/** What a cluster of this size survives. */
export function quorumNote(servers: number): string {
  const spare = Math.ceil(servers / 2) - 1;
  const size = `The cluster has ${servers} server${servers === 1 ? '' : 's'}`;
  return spare === 0 ? `${size}, and needs 3 to survive the failure of one.` : `${size}, of which ${spare} may fail.`;
}
