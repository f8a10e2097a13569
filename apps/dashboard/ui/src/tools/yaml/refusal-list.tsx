import { type RefObject } from 'react';
import { Notice } from '../../components';
import { defineMessages, useMessages } from '../../i18n';
import { type CodeAreaHandle } from './code-area';
import { type Refusal } from './refusal';

const messages = defineMessages({
  en: { refused: 'This cannot be stored', line: (line: number) => `Line ${line}` },
  zh: { refused: '无法保存此内容', line: (line) => `第 ${line} 行` },
});

interface RefusalListProps {
  refusals: readonly Refusal[];
  area: RefObject<CodeAreaHandle | null>;
}

/** What the server or the editor has refused, with links to the lines. */
export function RefusalList({ refusals, area }: RefusalListProps) {
  const t = useMessages(messages);
  if (refusals.length === 0) return undefined;
  return (
    <Notice kind="error" title={t.refused} isAlert>
      <ul className="plain-list">
        {refusals.map(({ from, field, message }, index) => (
          <li key={index}>
            <button type="button" className="link" onClick={() => area.current?.goTo(from)}>
              {t.line(area.current?.lineOf(from) ?? 0)}
            </button>
            {': '}
            {field && <code>{field} </code>}
            {message}
          </li>
        ))}
      </ul>
    </Notice>
  );
}
