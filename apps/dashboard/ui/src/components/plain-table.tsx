import { type ReactNode } from 'react';

interface PlainTableProps {
  columns: readonly string[];
  variant?: 'wrapping' | 'with-buttons';
  /** The rows. */
  children: ReactNode;
}

export function PlainTable({ columns, variant, children }: PlainTableProps) {
  return (
    <table className={variant ? `plain-table ${variant}` : 'plain-table'}>
      <thead>
        <tr>
          {columns.map((name, index) => (
            <th key={index}>{name}</th>
          ))}
        </tr>
      </thead>
      <tbody>{children}</tbody>
    </table>
  );
}
