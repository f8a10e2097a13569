import { Age, Status, formatAge, isPartlyReady } from '../components';
import { useTicking } from '../components/ticking';
import { type TableRow } from '../kubernetes';
import { type ShownColumn, namespaceColumn, statusColumns } from './columns';
import { cellText, parseDuration, sinceColumns } from './sort-key';

const eventTypes = new Set(['Normal', 'Warning']);
/** More is cut off by the layout anyway, and a cell may hold a megabyte. */
const maximumLength = 300;

interface CellProps {
  row: TableRow;
  column: ShownColumn;
  /** When the row came. */
  arrival: number;
}

export function Cell({ row, column, arrival }: CellProps) {
  if (column.name === 'Age') return <Age since={row.object.metadata.creationTimestamp} />;
  const text = shownText(row, column);
  const seconds = sinceColumns.has(column.name) ? parseDuration(text) : undefined;
  if (seconds !== undefined) return <Elapsed prefix="" seconds={seconds} since={arrival} suffix="" />;
  const [, prefix, duration, suffix] = /^(\d+ \()(\w+)( ago\))$/.exec(text) ?? [];
  if (prefix && duration && suffix) {
    return <Elapsed prefix={prefix} seconds={parseDuration(duration) ?? 0} since={arrival} suffix={suffix} />;
  }
  if (text && (statusColumns.has(column.name) || (column.name === 'Type' && eventTypes.has(text))))
    return <Status>{text}</Status>;
  // The containers of a pod that has done its work are not ready either.
  if (column.name === 'Ready' && isPartlyReady(text) && !row.cells.includes('Completed'))
    return <span className="partly-ready">{text}</span>;
  return text;
}

export function shownText(row: TableRow, column: ShownColumn): string {
  const { metadata } = row.object;
  if (column.name === namespaceColumn && column.index < 0) return metadata.namespace ?? '';
  const text = cellText(row.cells[column.index]);
  return text.length > maximumLength ? `${text.slice(0, maximumLength)}…` : text;
}

/** A duration that the server computed when it sent the row, and that keeps counting. */
function Elapsed({ prefix, seconds, since, suffix }: ElapsedProps) {
  return useTicking((now) => prefix + formatAge(Math.max(0, now - since) + seconds * 1000) + suffix);
}

interface ElapsedProps {
  prefix: string;
  seconds: number;
  since: number;
  suffix: string;
}
