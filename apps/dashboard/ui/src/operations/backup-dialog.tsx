import { defineMessages, useMessages } from '../i18n';
import { serversPath } from '../servers-api';
import { OperationDialog } from './operation-dialog';

const messages = defineMessages({
  en: {
    take: 'Take a backup',
    hint: 'Saves the objects and volumes of all namespaces. Backups beyond the retention are then deleted.',
  },
  zh: { take: '创建备份', hint: '保存所有命名空间的对象和卷，随后删除超出保留数量的备份。' },
});

export function BackupDialog({ onClose }: { onClose: () => void }) {
  const t = useMessages(messages);
  return (
    <OperationDialog title={t.take} submit={t.take} path={serversPath(undefined, 'backups')} onClose={onClose}>
      <p>{t.hint}</p>
    </OperationDialog>
  );
}
