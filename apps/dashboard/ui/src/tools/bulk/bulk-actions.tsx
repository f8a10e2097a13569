import { lazy, Suspense, useState } from 'react';
import { Button } from '../../components';
import { defineMessages, useMessages } from '../../i18n';
import { type ResourceType, type TableColumn, type TableRow } from '../../kubernetes';
import { type BulkActionId, bulkActionsOf } from '../actions/actions';

const BulkDialog = lazy(async () => ({ default: (await import('./bulk-dialog')).BulkDialog }));

const messages = defineMessages({
  en: {
    label: 'Actions for the selected objects',
    selected: (count: string) => `${count} selected`,
    scale: 'Scale',
    restart: 'Restart',
    cordon: 'Cordon',
    uncordon: 'Uncordon',
    delete: 'Delete',
    clear: 'Clear selection',
  },
  zh: {
    label: '对所选对象的操作',
    selected: (count) => `已选择 ${count} 个`,
    scale: '扩缩',
    restart: '重启',
    cordon: '封锁',
    uncordon: '解除封锁',
    delete: '删除',
    clear: '清除选择',
  },
});

interface BulkActionsProps {
  type: ResourceType;
  /** The selected rows. */
  rows: readonly TableRow[];
  columns: readonly TableColumn[];
  /** Gets the uids of the objects for which an action has succeeded. */
  onDone: (uids: ReadonlySet<string>) => void;
  onClear: () => void;
}

/** What can be done with the selected rows of a table. */
export function BulkActions({ type, rows, columns, onDone, onClear }: BulkActionsProps) {
  const t = useMessages(messages);
  /** The objects date from the moment when the dialog opens, so that the confirmed ones do not change. */
  const [open, setOpen] = useState<{ id: BulkActionId; rows: readonly TableRow[] }>();
  return (
    <>
      {rows.length > 0 && (
        <div className="bulk-actions" role="group" aria-label={t.label}>
          <strong role="status">{t.selected(rows.length.toLocaleString())}</strong>
          {bulkActionsOf(type).map((id) => (
            <Button key={id} kind={id === 'delete' ? 'danger' : 'plain'} onClick={() => setOpen({ id, rows })}>
              {t[id]}
            </Button>
          ))}
          <span className="spacer" />
          <Button kind="quiet" icon="close" aria-label={t.clear} onClick={onClear} />
        </div>
      )}
      {open && (
        <Suspense>
          <BulkDialog
            type={type}
            action={open.id}
            rows={open.rows}
            columns={columns}
            onClose={(done) => {
              setOpen(undefined);
              onDone(done);
            }}
          />
        </Suspense>
      )}
    </>
  );
}
