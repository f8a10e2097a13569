import { terminalText } from '#machinery';

/** Formats a table with aligned columns, like kubectl. Control characters in the cells, line breaks included, become visible text. */
export function alignColumns(table: readonly (readonly string[])[]): string {
  const rows = table.map((row) => row.map(terminalText));
  const widths = (rows[0] ?? []).map((_, column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)));
  return rows
    .map((row) =>
      row
        .map((cell, i) => cell.padEnd((widths[i] ?? 0) + 3))
        .join('')
        .trimEnd(),
    )
    .join('\n');
}
