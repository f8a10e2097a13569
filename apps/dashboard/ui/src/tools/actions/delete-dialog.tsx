import { useState } from 'react';
import { Notice, SelectField, TextField } from '../../components';
import { defineMessages, useMessages } from '../../i18n';
import { ActionDialog } from './action-dialog';
import { type ActionDialogContext } from './context';
import { useDeletionWarning } from './deletion-warning';

const messages = defineMessages({
  en: {
    title: (kind: string, name: string) => `Delete ${kind} ${name}`,
    delete: 'Delete',
    dependents: 'Objects that it owns',
    Background: 'Delete them afterwards',
    Foreground: 'Delete them first',
    Orphan: 'Keep them',
    force: 'Do not wait for the containers to stop',
    forceHint: 'Only if the node has gone: otherwise containers may still run while a replacement starts.',
    confirm: (name: string) => `Type ${name} to confirm`,
    done: (name: string) => `${name} is being deleted.`,
  },
  zh: {
    title: (kind, name) => `删除 ${kind} ${name}`,
    delete: '删除',
    dependents: '其拥有的对象',
    Background: '之后删除',
    Foreground: '先行删除',
    Orphan: '保留',
    force: '不等待容器停止',
    forceHint: '仅当节点已不存在时使用：否则在替代 Pod 启动时，容器可能仍在运行。',
    confirm: (name) => `输入 ${name} 以确认`,
    done: (name) => `正在删除 ${name}。`,
  },
});

const policies = ['Background', 'Foreground', 'Orphan'] as const;

export function DeleteDialog(props: ActionDialogContext & { startsForced?: boolean }) {
  const { type, object, requests, startsForced = false, onDone, onDeleted, onClose } = props;
  const t = useMessages(messages);
  const { name = '' } = object.metadata;
  const [policy, setPolicy] = useState<(typeof policies)[number]>('Background');
  const [isForced, setForced] = useState(startsForced);
  const [typed, setTyped] = useState('');
  const warning = useDeletionWarning(type);
  return (
    <ActionDialog
      title={t.title(type.kind, name)}
      submit={t.delete}
      isDanger
      isDisabled={warning !== undefined && typed !== name}
      onClose={onClose}
      run={async () => {
        await requests.delete(policy, isForced ? 0 : undefined);
        onDone(t.done(name));
        onDeleted();
      }}
    >
      {warning && <Notice kind="warning">{warning}</Notice>}
      {type.kind === 'Pod' ? (
        <label className="check">
          <input type="checkbox" checked={isForced} onChange={(event) => setForced(event.target.checked)} />
          <span>
            {t.force}
            <span className="muted small block">{t.forceHint}</span>
          </span>
        </label>
      ) : (
        <SelectField label={t.dependents} value={policy} onChange={(value) => setPolicy(value as typeof policy)}>
          {policies.map((id) => (
            <option key={id} value={id}>
              {t[id]}
            </option>
          ))}
        </SelectField>
      )}
      {warning && <TextField label={t.confirm(name)} value={typed} onChange={setTyped} />}
    </ActionDialog>
  );
}
