import { useState } from 'react';
import { Button, Section } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { type KubernetesObject } from '../kubernetes';
import { type DataEntry, dataOf } from './data-entries';

const messages = defineMessages({
  en: {
    title: 'Data',
    empty: 'No data',
    show: 'Show',
    hide: 'Hide',
    value: (key: string) => `Value of ${key}`,
    binary: (size: number) => `Binary, ${size.toLocaleString()} bytes`,
    all: 'Show all',
  },
  zh: {
    title: '数据',
    empty: '没有数据',
    show: '显示',
    hide: '隐藏',
    value: (key) => `${key} 的值`,
    binary: (size) => `二进制，${size.toLocaleString()} 字节`,
    all: '全部显示',
  },
});

/** The entries of a ConfigMap or Secret. Secret values are hidden until asked for. */
export function Data({ object }: { object: KubernetesObject }) {
  const t = useMessages(messages);
  const entries = dataOf(object);
  if (!entries) return undefined;
  return (
    <Section title={t.title}>
      {entries.length === 0 && <p className="section-note muted">{t.empty}</p>}
      <dl className="data">
        {entries.map((entry) => (
          <Entry key={entry.key} entry={entry} />
        ))}
      </dl>
    </Section>
  );
}

const shownLength = 4000;

function Entry({ entry: { key, text, size, isSecret } }: { entry: DataEntry }) {
  const t = useMessages(messages);
  const [isVisible, setVisible] = useState(!isSecret);
  const [isComplete, setComplete] = useState(false);
  const isCut = text !== undefined && text.length > shownLength && !isComplete;
  return (
    <div className="data-entry">
      <dt>
        <code>{key}</code>
        {isSecret && (
          <Button kind="quiet" onClick={() => setVisible(!isVisible)}>
            {isVisible ? t.hide : t.show}
            <span className="visually-hidden">: {t.value(key)}</span>
          </Button>
        )}
      </dt>
      <dd>
        {!isVisible ? (
          <span className="muted" aria-hidden="true">
            ••••••••
          </span>
        ) : text === undefined ? (
          <span className="muted">{t.binary(size)}</span>
        ) : (
          <pre tabIndex={0} aria-label={t.value(key)}>
            {isCut ? text.slice(0, shownLength) : text}
          </pre>
        )}
        {isVisible && isCut && <Button onClick={() => setComplete(true)}>{t.all}</Button>}
      </dd>
    </div>
  );
}
