import { type ReactNode, useMemo, useState } from 'react';
import { Button, Section } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { type KubernetesObject, type ResourceType } from '../kubernetes';
import { Cell, layOutColumns, shownText, useColumnTitle, useTable } from '../resource-list';

const messages = defineMessages({
  en: {
    title: 'Details',
    labels: 'Labels',
    annotations: 'Annotations',
    more: (count: number) => `Show ${count} more`,
  },
  zh: { title: '详细信息', labels: '标签', annotations: '注解', more: (count) => `再显示 ${count} 项` },
});

/** The columns of `kubectl get -o wide`, which every kind has, labels and annotations. */
export function Properties({ type, object }: { type: ResourceType; object: KubernetesObject }) {
  const t = useMessages(messages);
  const { namespace, name, labels, annotations } = object.metadata;
  const titleOf = useColumnTitle();
  const { items, columns } = useTable(type, { namespace, fieldSelector: `metadata.name=${name}` });
  const [row] = items;
  // The server computes durations such as `5m ago` when it sends the row.
  const arrival = useMemo(() => Date.now(), [row]);
  const shown = layOutColumns(columns, [], { isWide: true, hasNamespace: false }).filter(
    (column) => column.name !== 'Name' && column.name !== 'Age',
  );
  const facts = row ? shown.filter((column) => !isMissing(shownText(row, column))) : [];
  if (facts.length === 0 && !labels && !annotations) return undefined;
  return (
    <Section title={t.title}>
      <dl className="facts">
        {row &&
          facts.map((column) => (
            <Fact key={column.index} name={titleOf(column.name)}>
              <Cell row={row} column={column} arrival={arrival} />
            </Fact>
          ))}
        <Pairs title={t.labels} pairs={labels} />
        <Pairs title={t.annotations} pairs={annotations} />
      </dl>
    </Section>
  );
}

/** `<none>`, `<unset>` */
const isMissing = (text: string) => text === '' || /^<\w+>$/.test(text);

function Fact({ name, children }: { name: string; children: ReactNode }) {
  return (
    <div className="fact">
      <dt>{name}</dt>
      <dd>{children}</dd>
    </div>
  );
}

/** A copy of the whole object by `kubectl apply`, with the values of a Secret. */
const lastApplied = 'kubectl.kubernetes.io/last-applied-configuration';
const shownPairs = 6;
/** An annotation may hold a whole object. */
const shownLength = 160;

function Pairs({ title, pairs = {} }: { title: string; pairs: Record<string, string> | undefined }) {
  const t = useMessages(messages);
  const [isComplete, setComplete] = useState(false);
  const all = Object.entries(pairs).filter(([key]) => key !== lastApplied);
  if (all.length === 0) return undefined;
  const shown = isComplete ? all : all.slice(0, shownPairs);
  return (
    <div className="fact wide">
      <dt>{title}</dt>
      <dd className="pairs">
        {shown.map(([key, value]) => (
          <Pair key={key} name={key} value={value} />
        ))}
        {shown.length < all.length && (
          <Button kind="quiet" onClick={() => setComplete(true)}>
            {t.more(all.length - shown.length)}
          </Button>
        )}
      </dd>
    </div>
  );
}

function Pair({ name, value }: { name: string; value: string }) {
  const text = value.length > shownLength ? `${value.slice(0, shownLength)}…` : value;
  return (
    <span className="pair">
      <span className="muted">{name}</span>
      {value && <span title={value.slice(0, 2000)}>{text}</span>}
    </span>
  );
}
