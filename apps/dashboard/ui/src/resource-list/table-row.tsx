import { type MouseEvent, memo } from 'react';
import { defineMessages, useMessages } from '../i18n';
import { type TableRow } from '../kubernetes';
import { Link, navigate } from '../router';
import { Cell, shownText } from './cell';
import { type ShownColumn, statusColumns } from './columns';
import { type LinkedTab, TabLink } from './row-links';

const messages = defineMessages({
  en: { select: (name: string) => `Select ${name}` },
  zh: { select: (name) => `选择 ${name}` },
});

interface RowProps {
  id: string;
  row: TableRow;
  index: number;
  top: number;
  columns: readonly ShownColumn[];
  template: string;
  path: string;
  linkedTabs: readonly LinkedTab[] | undefined;
  arrival: number;
  isActive: boolean;
  isNarrow: boolean;
  /** undefined if the rows of the table cannot be selected. */
  isSelected: boolean | undefined;
  onPoint: (index: number) => void;
  onSelect: (index: number, isRange: boolean) => void;
}

/** The column shown as the title of a row on narrow screens: events show their message, because their names are generated. */
const titleOf = (columns: readonly ShownColumn[]) => columns.find(({ name }) => name === 'Message') ?? columns[0];

/** What is cut off first stands last. */
function detailsOf(columns: readonly ShownColumn[], title: ShownColumn | undefined): readonly ShownColumn[] {
  const isStatus = ({ name }: ShownColumn) => statusColumns.has(name);
  const others = columns.filter((column) => column !== title);
  return [...others.filter(isStatus), ...others.filter((column) => !isStatus(column))];
}

/** Renders again only if its own object changes. */
export const Row = memo(function Row(props: RowProps) {
  const { id, row, index, top, columns, template, path, arrival, isActive, isNarrow, isSelected } = props;
  const { linkedTabs, onPoint, onSelect } = props;
  const t = useMessages(messages);
  const open = (event: MouseEvent) => {
    onPoint(index);
    // Links work as usual, also with modifier keys.
    if ((event.target as Element).closest('a')) return;
    if (isSelected !== undefined && (event.shiftKey || event.ctrlKey || event.metaKey)) onSelect(index, event.shiftKey);
    // Text can be selected.
    else if (!getSelection()?.toString()) navigate(path);
  };
  const title = isNarrow ? titleOf(columns) : columns[0];
  const cellOf = (column: ShownColumn | undefined) => {
    if (!column) return undefined;
    const cell = <Cell row={row} column={column} arrival={arrival} />;
    return (
      <div key={column.index} role="gridcell" className="grid-cell" title={shownText(row, column) || undefined}>
        {column === title ? (
          <Link to={path} tabIndex={-1}>
            {cell}
          </Link>
        ) : (
          cell
        )}
      </div>
    );
  };
  const classes = ['grid-row', isActive && 'active', isSelected && 'selected'];
  return (
    <div
      id={id}
      role="row"
      aria-rowindex={index + 2}
      aria-selected={isSelected ?? isActive}
      className={classes.filter(Boolean).join(' ')}
      style={{ transform: `translateY(${top}px)`, gridTemplateColumns: isNarrow ? undefined : template }}
      // Shift would select the text up to this row.
      onMouseDown={(event) => event.shiftKey && isSelected !== undefined && event.preventDefault()}
      onClick={open}
    >
      {isSelected !== undefined && (
        <div
          role="gridcell"
          className="grid-check"
          onClick={(event) => {
            event.stopPropagation();
            onPoint(index);
            onSelect(index, event.shiftKey);
          }}
        >
          <input
            type="checkbox"
            tabIndex={-1}
            aria-label={t.select(row.object.metadata.name ?? '')}
            checked={isSelected}
            onChange={() => undefined}
          />
        </div>
      )}
      {isNarrow ? (
        <>
          {cellOf(title)}
          <div role="presentation" className="grid-details">
            {detailsOf(columns, title).map(cellOf)}
          </div>
        </>
      ) : (
        columns.map(cellOf)
      )}
      {linkedTabs && (
        <div role="gridcell" className="grid-links">
          {linkedTabs.map((tab) => (
            <TabLink key={tab} path={path} tab={tab} tabIndex={-1} />
          ))}
        </div>
      )}
    </div>
  );
});
