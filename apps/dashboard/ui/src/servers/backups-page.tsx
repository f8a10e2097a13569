import { useState } from 'react';
import type { BackupGaps } from '#servers-api';
import { useNamespace } from '../cluster';
import { Check, Notice, Status, TextField } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { useCluster } from '../kubernetes-react';
import { OperationDialog, RowTable, ServerNotices } from '../operations';
import { actionAccess, listGaps, serversPath, useServersList } from '../servers-api';
import { formatBytes } from '../quantity';
import { ActionButton } from '../tools/actions/object-actions';
import { PolledPage } from './polled-page';

const messages = defineMessages({
  en: {
    title: 'Backups',
    none: 'No backups',
    take: 'Take a backup',
    takeHint: 'Saves the objects and volumes of all namespaces. Backups beyond the retention are then deleted.',
    time: 'Time',
    size: 'Size',
    place: 'Place',
    missing: 'Missing',
    nothing: 'Nothing',
    gaps: (count: number) => (count === 1 ? '1 gap' : `${count} gaps`),
    actions: 'Actions',
    restore: 'Restore',
    source: 'Namespace or claim',
    sourceHint: 'Write a claim as namespace/name.',
    as: 'New name (optional)',
    toNode: 'Machine for the volumes (optional)',
    overwrite: 'Replace objects that exist. The previous volume of a claim is retained.',
  },
  zh: {
    title: '备份',
    none: '没有备份',
    take: '创建备份',
    takeHint: '保存所有命名空间的对象和卷，随后删除超出保留数量的备份。',
    time: '时间',
    size: '大小',
    place: '位置',
    missing: '缺失',
    nothing: '无',
    gaps: (count) => `${count} 项缺失`,
    actions: '操作',
    restore: '恢复',
    source: '命名空间或卷申领',
    sourceHint: '卷申领写作“命名空间/名称”。',
    as: '新名称（可选）',
    toNode: '存放卷的机器（可选）',
    overwrite: '替换已存在的对象。卷申领原有的卷会被保留。',
  },
});

export function BackupsPage() {
  const t = useMessages(messages);
  const namespace = useNamespace();
  // The list for a namespace has neither sizes nor places.
  const list = useServersList('backups', useCluster().ownNamespaces.length > 0 ? namespace : undefined);
  const servers = useServersList('servers').value;
  const [isTaking, setTaking] = useState(false);
  const [restored, setRestored] = useState<string>();
  const access = actionAccess('backups', 'restore');
  return (
    <PolledPage title={t.title} list={list}>
      {({ items, warnings }) => (
        <>
          <div>
            <ActionButton label={t.take} access={actionAccess('backups')} run={() => setTaking(true)} />
          </div>
          {servers && <ServerNotices {...servers} section="backup/" />}
          {warnings.map((warning) => (
            <Notice key={warning} kind="warning" title={warning} />
          ))}
          <div className="card">
            <RowTable
              rows={items.toReversed()}
              rowKey={({ server, name }) => `${server}/${name}`}
              empty={t.none}
              columns={[
                [t.time, ({ createdAt }) => new Date(createdAt).toLocaleString()],
                [t.size, ({ bytes }) => (bytes ? formatBytes(bytes) : '–')],
                [t.place, ({ url, server }) => (url ? `${url} (${server})` : '–')],
                [t.missing, (backup) => <Gaps {...backup} />],
                [
                  t.actions,
                  ({ name }) => <ActionButton label={t.restore} access={access} run={() => setRestored(name)} />,
                ],
              ]}
            />
          </div>
          {isTaking && (
            <OperationDialog
              title={t.take}
              submit={t.take}
              path={serversPath(undefined, 'backups')}
              onClose={() => setTaking(false)}
            >
              <p>{t.takeHint}</p>
            </OperationDialog>
          )}
          {restored && <RestoreDialog backup={restored} onClose={() => setRestored(undefined)} />}
        </>
      )}
    </PolledPage>
  );
}

function Gaps(backup: BackupGaps) {
  const t = useMessages(messages);
  const gaps = listGaps(backup);
  if (gaps.length === 0) return <Status tone="success">{t.nothing}</Status>;
  return (
    <details open={gaps.length <= 3}>
      <summary>
        <Status tone="danger">{t.gaps(gaps.length)}</Status>
      </summary>
      <p className="plain-text">{gaps.join('\n')}</p>
    </details>
  );
}

function RestoreDialog({ backup, onClose }: { backup: string; onClose: () => void }) {
  const t = useMessages(messages);
  const [source, setSource] = useState(useNamespace() ?? '');
  const [as, setAs] = useState('');
  const [toNode, setToNode] = useState('');
  const [overwrite, setOverwrite] = useState(false);
  const scope = source.includes('/') ? { claim: source } : { namespace: source };
  return (
    <OperationDialog
      title={`${t.restore}: ${backup}`}
      submit={t.restore}
      path={serversPath(undefined, 'backups', backup, 'restore')}
      body={{ ...scope, as: as || undefined, toNode: toNode || undefined, overwrite }}
      hasPlan
      confirmName={as || source}
      onClose={onClose}
    >
      <TextField label={t.source} hint={t.sourceHint} required value={source} onChange={setSource} />
      <TextField label={t.as} value={as} onChange={setAs} />
      <TextField label={t.toNode} value={toNode} onChange={setToNode} />
      <Check label={t.overwrite} isChecked={overwrite} onChange={setOverwrite} />
    </OperationDialog>
  );
}
