import { Fragment, type ReactNode, useState } from 'react';
import { Button, PlainTable, Section } from '../../components';
import { useMessages } from '../../i18n';
import { Link, objectPath } from '../../router';
import { type Block, isEmpty, type Value } from './model';
import { words } from './words';

const shownRows = 25;
/** An argument or a variable may hold a whole script. The tab YAML has the rest. */
const shownLength = 1000;

export function BlockView({ block: { title, facts = [], columns = [], rows = [], empty } }: { block: Block }) {
  const known = facts.filter(([, value]) => !isEmpty(value));
  if (known.length === 0 && rows.length === 0 && !empty) return undefined;
  return (
    <Section title={title}>
      {known.length > 0 && (
        <dl className="facts roomy">
          {known.map(([name, value]) => (
            <div key={name} className="fact">
              <dt>{name}</dt>
              <dd>{render(value)}</dd>
            </div>
          ))}
        </dl>
      )}
      {rows.length > 0 && <Table columns={columns} rows={rows} />}
      {rows.length === 0 && empty && <p className="section-note muted">{empty}</p>}
    </Section>
  );
}

function Table({ columns, rows }: Required<Pick<Block, 'columns' | 'rows'>>) {
  const t = useMessages(words);
  const [isComplete, setComplete] = useState(false);
  const used = [...columns.entries()].filter(([index]) => rows.some((row) => !isEmpty(row[index])));
  const shown = isComplete ? rows : rows.slice(0, shownRows);
  return (
    <>
      <PlainTable variant="wrapping" columns={used.map(([, name]) => name)}>
        {shown.map((row, position) => (
          <tr key={position}>
            {used.map(([index, name]) => (
              <td key={index} data-label={name}>
                {render(row[index])}
              </td>
            ))}
          </tr>
        ))}
      </PlainTable>
      {shown.length < rows.length && (
        <p className="section-note">
          <Button onClick={() => setComplete(true)}>{t.showAll(rows.length)}</Button>
        </p>
      )}
    </>
  );
}

function render(value: Value): ReactNode {
  if (value === undefined || isEmpty(value)) return undefined;
  if (typeof value === 'number') return value;
  if (typeof value === 'string') return value.length > shownLength ? `${value.slice(0, shownLength)}…` : value;
  if ('resource' in value) return <Link to={objectPath(value)}>{value.text ?? value.name}</Link>;
  const parts = ('parts' in value ? value.parts : value).filter((part) => !isEmpty(part));
  if (parts.length === 1) return render(parts[0]);
  if ('parts' in value) return parts.map((part, index) => <Fragment key={index}>{render(part)} </Fragment>);
  return parts.map((part, index) => <div key={index}>{render(part)}</div>);
}
