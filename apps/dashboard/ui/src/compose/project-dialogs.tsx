import { useId, useState } from 'react';
import type { Release } from '#compose/releases';
import { Check, SecretField, SelectField, TextField } from '../components';
import { useDashboardApi } from '../dashboard-api';
import { defineMessages, useMessages } from '../i18n';
import { OperationDialog } from '../operations';
import { type ProjectAddress, projectPath } from '../router';
import { describeRelease, formatRelease } from './releases';

const messages = defineMessages({
  en: {
    variableTitle: (service: string) => `Change a variable of ${service}`,
    name: 'Name',
    change: 'Change',
    set: 'Set the variable',
    remove: 'Remove the variable',
    value: 'New value',
    valueHint: 'The dashboard shows no values, neither this one nor the present one.',
    lines: (count: number) => `The value has ${count} lines, and is stored with its line breaks.`,
    deploy: 'Deploy',
    cancelTitle: (release: string) => `Cancel the release ${release}`,
    cancel: 'Cancel the release',
    rollback: 'If services have changed already, return to the last release that worked',
  },
  zh: {
    variableTitle: (service) => `更改 ${service} 的变量`,
    name: '名称',
    change: '更改',
    set: '设置变量',
    remove: '删除变量',
    value: '新值',
    valueHint: '仪表板不显示任何值，包括新值和当前值。',
    lines: (count) => `该值有 ${count} 行，将连同换行符一起保存。`,
    deploy: '部署',
    cancelTitle: (release) => `取消发布 ${release}`,
    cancel: '确认取消发布',
    rollback: '如果服务已被更改，则回退到上一个正常的发布',
  },
});

interface DialogProps {
  project: ProjectAddress;
  onClose: () => void;
}

/** Sets or removes one variable of a service, as a new release. `names` are the variables that the service has. */
export function VariableDialog({
  project,
  service,
  names,
  onClose,
}: DialogProps & { service: string; names: string[] }) {
  const t = useMessages(messages);
  const client = useDashboardApi();
  const suggestions = useId();
  const [name, setName] = useState('');
  const [change, setChange] = useState('set');
  const [value, setValue] = useState('');
  return (
    <OperationDialog
      title={t.variableTitle(service)}
      submit={t.deploy}
      client={client}
      path={`${projectPath(project)}/set-variable`}
      body={{ service, name: name.trim(), value: change === 'set' ? value : null }}
      hasPlan
      onClose={onClose}
    >
      <TextField label={t.name} value={name} onChange={setName} list={suggestions} spellCheck={false} required />
      <datalist id={suggestions}>
        {names.map((one) => (
          <option key={one} value={one} />
        ))}
      </datalist>
      <SelectField label={t.change} value={change} onChange={setChange}>
        <option value="set">{t.set}</option>
        <option value="remove">{t.remove}</option>
      </SelectField>
      {change === 'set' && (
        <SecretField
          label={t.value}
          hint={value.includes('\n') ? t.lines(value.split('\n').length) : t.valueHint}
          value={value}
          onChange={setValue}
        />
      )}
    </OperationDialog>
  );
}

export function CancelDialog({ project, release, onClose }: DialogProps & { release: Release }) {
  const t = useMessages(messages);
  const client = useDashboardApi();
  const [rollback, setRollback] = useState(true);
  return (
    <OperationDialog
      title={t.cancelTitle(formatRelease(describeRelease(release)))}
      submit={t.cancel}
      client={client}
      path={`${projectPath(project)}/cancel`}
      body={{ release: release.metadata?.name, rollback }}
      onClose={onClose}
    >
      <Check label={t.rollback} isChecked={rollback} onChange={setRollback} />
    </OperationDialog>
  );
}
