import { type TableColumn, type TableRow } from '../kubernetes';
import { cellText } from './sort-key';

/** A column as the page shows it. `index` is the index of the cell; the namespace is not among the cells. */
export interface ShownColumn {
  name: string;
  index: number;
  description: string;
  /** In characters. */
  width: number;
}

export const namespaceColumn = 'Namespace';
export const statusColumns: ReadonlySet<string> = new Set(['Status', 'Phase']);

const maximumWidth = 46;
const minimumWidth = 5;
const sampleSize = 200;
/** Space of the mark of a status, or of the arrow of a sorted column. */
const decoration = 3;

/** Long texts are cut to this width before the table becomes wider than the page. */
const shortenedWidth = 16;

/** The width below which a column does not shrink, in characters. */
export const minimumWidthOf = ({ name, width }: ShownColumn): number =>
  statusColumns.has(name) ? width : Math.min(width, shortenedWidth);

interface ColumnOptions {
  isWide: boolean;
  hasNamespace: boolean;
}

/**
 * The columns of `kubectl get`, or of `kubectl get -o wide`, as wide as their content. `former` widths do not shrink, so
 * that the table does not move while its rows change.
 */
export function layOutColumns(
  definitions: readonly TableColumn[],
  rows: readonly TableRow[],
  { isWide, hasNamespace }: ColumnOptions,
  former: readonly ShownColumn[] = [],
): readonly ShownColumn[] {
  const sample = rows.slice(0, sampleSize);
  const column = (name: string, index: number, description: string, textOf: (row: TableRow) => string) => {
    const needed = Math.max(name.length, ...sample.map((row) => textOf(row).length)) + decoration;
    const width = Math.max(minimumWidth, former.find((each) => each.name === name)?.width ?? 0, needed);
    return { name, index, description, width: Math.min(maximumWidth, width) };
  };
  const cells = definitions.flatMap(({ name, priority, description }, index) =>
    priority > 0 && !isWide
      ? []
      : [column(name, index, description, (row) => (name === 'Age' ? '' : cellText(row.cells[index])))],
  );
  if (!hasNamespace) return keepEqual(former, cells);
  const namespace = column(namespaceColumn, -1, '', (row) => row.object.metadata.namespace ?? '');
  return keepEqual(former, [...cells.slice(0, 1), namespace, ...cells.slice(1)]);
}

/** Rows render again if the columns are another object. */
function keepEqual(former: readonly ShownColumn[], columns: ShownColumn[]): readonly ShownColumn[] {
  const isEqual =
    former.length === columns.length &&
    columns.every(({ name, index, width }, position) => {
      const other = former[position];
      return other?.name === name && other.index === index && other.width === width;
    });
  return isEqual ? former : columns;
}
