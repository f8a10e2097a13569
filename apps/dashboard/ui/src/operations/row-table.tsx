import { type ReactNode } from 'react';
import { Notice, PlainTable } from '../components';

interface RowTableProps<Row> {
  rows: readonly Row[];
  rowKey: (row: Row) => string;
  /** The title of each column, and what its cell shows. */
  columns: readonly (readonly [string, (row: Row) => ReactNode])[];
  /** Shown if there are no rows. */
  empty: string;
}

/** A table whose cells wrap. On a narrow screen, each cell but the first has its column's title before it. */
export function RowTable<Row>({ rows, rowKey, columns, empty }: RowTableProps<Row>) {
  if (rows.length === 0) return <Notice kind="empty" title={empty} />;
  return (
    <PlainTable columns={columns.map(([title]) => title)} variant="wrapping">
      {rows.map((row) => (
        <tr key={rowKey(row)}>
          {columns.map(([title, cell], index) => (
            <td key={title} data-label={index > 0 ? title : undefined}>
              {cell(row)}
            </td>
          ))}
        </tr>
      ))}
    </PlainTable>
  );
}
