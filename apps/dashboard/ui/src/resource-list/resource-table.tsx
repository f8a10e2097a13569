import { type KeyboardEvent, useCallback, useId, useRef, useState } from 'react';
import { Icon } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { type ResourceType, type TableRow } from '../kubernetes';
import { navigate, objectPath } from '../router';
import { nameOfType } from '../cluster';
import { useMediaQuery } from '../theme';
import { useColumnTitle } from './column-titles';
import { type ShownColumn, minimumWidthOf } from './columns';
import { linkedTabsOf } from './row-links';
import { type SortOrder } from './row-view';
import { type Selection, emptySelection, selectAll, selectRange, toggleRow, uidOf } from './selection';
import { Row } from './table-row';
import { useVisibleRows } from './use-visible-rows';

const messages = defineMessages({
  en: { sortBy: (column: string) => `Sort by ${column}`, selectAll: 'Select all rows' },
  zh: { sortBy: (column) => `按 ${column} 排序`, selectAll: '选择所有行' },
});

const rowHeight = 34;
/** On a phone a row has its cells below its name. */
const cardHeight = 56;

interface ResourceTableProps {
  type: ResourceType;
  label: string;
  columns: readonly ShownColumn[];
  rows: readonly TableRow[];
  arrivalOf: (row: TableRow) => number;
  sort: SortOrder | undefined;
  onSort: (order: SortOrder | undefined) => void;
  /** undefined if there is nothing that can be done with several objects at once. */
  selection: Selection | undefined;
  onSelect: (selection: Selection) => void;
}

/**
 * A table of any length, of which only the visible rows are in the document. It has the focus as a whole: arrow keys move to
 * a row, Enter opens it, Space selects it. With Shift, arrow keys and clicks select a range.
 */
export function ResourceTable(props: ResourceTableProps) {
  const { type, label, columns, rows, arrivalOf, sort, onSort, selection, onSelect } = props;
  const isNarrow = useMediaQuery('(max-width: 640px)');
  const scroller = useRef<HTMLDivElement>(null);
  const id = useId();
  const [active, setActive] = useState(0);
  const height = isNarrow ? cardHeight : rowHeight;
  const { start, end, reveal } = useVisibleRows(scroller, {
    count: rows.length,
    rowHeight: height,
    headHeight: isNarrow ? 0 : rowHeight,
  });
  const current = Math.min(active, rows.length - 1);
  const pathOfRow = ({ object: { metadata } }: TableRow) =>
    objectPath({ resource: nameOfType(type), namespace: metadata.namespace, name: metadata.name ?? '' });

  // Rows do not render again when other rows change, so their handler must stay the same.
  const select = (index: number, isRange: boolean): void => {
    const row = rows[index];
    if (!selection || !row) return;
    onSelect(isRange ? selectRange(selection, rows, current, index) : toggleRow(selection, row));
  };
  const latestSelect = useRef(select);
  latestSelect.current = select;
  const onSelectRow = useCallback((index: number, isRange: boolean) => latestSelect.current(index, isRange), []);

  const onKeyDown = (event: KeyboardEvent) => {
    if (event.target !== scroller.current || event.altKey) return;
    if (event.ctrlKey || event.metaKey) {
      if (event.key !== 'a' || !selection) return;
      onSelect(selectAll(rows));
      return event.preventDefault();
    }
    const page = Math.max(1, Math.floor((scroller.current?.clientHeight ?? 0) / rowHeight) - 2);
    const steps: Record<string, number> = {
      ArrowDown: 1,
      ArrowUp: -1,
      PageDown: page,
      PageUp: -page,
      Home: -rows.length,
      End: rows.length,
    };
    const row = rows[current];
    if (event.key === 'Enter' && row) navigate(pathOfRow(row));
    else if (event.key === ' ' && selection) select(current, event.shiftKey);
    else if (event.key === 'Escape' && selection?.uids.size) onSelect(emptySelection);
    else if (event.key in steps) {
      const next = Math.max(0, Math.min(rows.length - 1, current + (steps[event.key] ?? 0)));
      if (event.shiftKey) select(next, true);
      setActive(next);
      reveal(next);
    } else return;
    event.preventDefault();
  };

  const widths = columns.map((column) => `minmax(${minimumWidthOf(column)}ch, ${column.width}fr)`);
  const linkedTabs = isNarrow ? undefined : linkedTabsOf(nameOfType(type));
  const template = [...(selection ? ['24px'] : []), ...widths, ...(linkedTabs ? ['48px'] : [])].join(' ');
  const characters = columns.reduce((sum, column) => sum + minimumWidthOf(column), 0);
  // With the gaps between the columns.
  const minWidth = isNarrow ? undefined : `calc(${characters}ch + ${(columns.length + (linkedTabs ? 9 : 4)) * 12}px)`;
  const isRendered = current >= start && current < end;
  return (
    <div
      ref={scroller}
      className={isNarrow ? 'grid narrow' : 'grid'}
      role="grid"
      aria-label={label}
      aria-rowcount={rows.length + 1}
      aria-colcount={columns.length + (selection ? 1 : 0) + (linkedTabs ? 1 : 0)}
      aria-multiselectable={selection !== undefined}
      aria-activedescendant={isRendered ? `${id}-${current}` : undefined}
      tabIndex={0}
      onKeyDown={onKeyDown}
    >
      <HeaderRow {...{ columns, template, sort, onSort, rows, selection, onSelect, minWidth }} />
      <div role="rowgroup" className="grid-body" style={{ height: rows.length * height, minWidth }}>
        {rows.slice(start, end).map((row, offset) => {
          const index = start + offset;
          return (
            <Row
              key={row.object.metadata.uid ?? index}
              id={`${id}-${index}`}
              isActive={index === current}
              arrival={arrivalOf(row)}
              path={pathOfRow(row)}
              isSelected={selection?.uids.has(uidOf(row))}
              onPoint={setActive}
              onSelect={onSelectRow}
              {...{ row, index, columns, template, isNarrow, linkedTabs }}
              top={index * height}
            />
          );
        })}
      </div>
    </div>
  );
}

type HeaderRowProps = Omit<ResourceTableProps, 'type' | 'label' | 'arrivalOf'> & {
  template: string;
  minWidth: string | undefined;
};

function HeaderRow(props: HeaderRowProps) {
  const { columns, template, minWidth, sort, onSort, rows, selection, onSelect } = props;
  const t = useMessages(messages);
  const titleOf = useColumnTitle();
  const isAllSelected = !!selection?.uids.size && rows.every((row) => selection.uids.has(uidOf(row)));
  const toggle = (column: string) => {
    if (sort?.column !== column) onSort({ column, isDescending: false });
    else onSort(sort.isDescending ? undefined : { column, isDescending: true });
  };
  return (
    <div role="rowgroup" className="grid-head" style={{ minWidth }}>
      <div role="row" aria-rowindex={1} className="grid-row" style={{ gridTemplateColumns: template }}>
        {selection && (
          <div role="columnheader" className="grid-check">
            <input
              type="checkbox"
              aria-label={t.selectAll}
              checked={isAllSelected}
              ref={(element) => {
                if (element) element.indeterminate = selection.uids.size > 0 && !isAllSelected;
              }}
              onChange={() => onSelect(isAllSelected ? emptySelection : selectAll(rows))}
            />
          </div>
        )}
        {columns.map(({ name, index, description }) => {
          const order = sort?.column === name ? (sort.isDescending ? 'descending' : 'ascending') : undefined;
          return (
            <div key={index} role="columnheader" aria-sort={order ?? 'none'} className="grid-cell">
              <button type="button" title={description || t.sortBy(titleOf(name))} onClick={() => toggle(name)}>
                {titleOf(name)}
                {order && (
                  <span className={order}>
                    <Icon name="arrow-up" size={12} />
                  </span>
                )}
              </button>
            </div>
          );
        })}
      </div>
    </div>
  );
}
