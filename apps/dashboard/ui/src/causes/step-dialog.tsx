import { findType } from '../cluster';
import { Dialog, Spinner } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { type ResourceType } from '../kubernetes';
import { useCluster } from '../kubernetes-react';
import { BackupDialog, OperationDialog, VolumeDialog } from '../operations';
import { serversPath } from '../servers-api';
import { ActionDialog } from '../tools/actions/action-dialog';
import { DeleteDialog } from '../tools/actions/delete-dialog';
import { ActionRequests } from '../tools/actions/requests';
import { RollbackDialog } from '../tools/actions/rollback-dialog';
import { RequestError } from '../tools/common/request-error';
import { useLoaded } from '../tools/common/use-loaded';
import { type ActionObject } from '../tools/common/workload';
import { type DialogAction, type ObjectChange } from './step-actions';

const messages = defineMessages({
  en: { loading: 'Loading', restore: 'Restore', create: 'Create', resume: 'Resume rollout', uncordon: 'Uncordon' },
  zh: { loading: '正在加载', restore: '恢复', create: '创建', resume: '恢复发布', uncordon: '解除封锁' },
});

interface StepDialogProps<Action> {
  action: Action;
  purpose: string;
  onClose: () => void;
}

/** Takes a step of a problem, in the dialog that the page of its subject uses. */
export function StepDialog({ action, purpose, onClose }: StepDialogProps<DialogAction>) {
  const t = useMessages(messages);
  const { discovery } = useCluster();
  if (action.type === 'backup') return <BackupDialog onClose={onClose} />;
  if (action.type === 'volume') return <VolumeDialog {...action.request} onClose={onClose} />;
  if (action.type === 'restore') {
    return (
      <OperationDialog
        title={`${t.restore}: ${action.backup}`}
        submit={t.restore}
        path={serversPath(undefined, 'backups', action.backup, 'restore')}
        body={action.options}
        hasPlan
        confirmName={action.confirmName}
        onClose={onClose}
      />
    );
  }
  const type = findType(discovery, action.resource);
  if (!type) return null;
  const ObjectDialog = ['create', 'resume', 'uncordon'].includes(action.change) ? Confirmation : LoadedObjectDialog;
  return <ObjectDialog type={type} action={action} purpose={purpose} onClose={onClose} />;
}

type ObjectDialogProps = StepDialogProps<ObjectChange> & { type: ResourceType };

/** For the changes that need only the object's name. */
function Confirmation({ type, action: { change, namespace, name }, purpose, onClose }: ObjectDialogProps) {
  const t = useMessages(messages);
  const { client } = useCluster();
  const object = { apiVersion: type.version, kind: type.kind, metadata: { namespace, name } };
  const requests = new ActionRequests(client, type, object);
  let request = { submit: t.create, run: (): Promise<unknown> => client.create(type, { namespace }, object) };
  if (change === 'resume') request = { submit: t.resume, run: () => requests.setPaused(false) };
  if (change === 'uncordon') request = { submit: t.uncordon, run: () => requests.setSchedulable(true) };
  return (
    <ActionDialog title={purpose} {...request} onClose={onClose}>
      <p>{`${type.kind} ${[namespace, name].filter(Boolean).join('/')}`}</p>
    </ActionDialog>
  );
}

/** For deleting and rolling back, which need the object itself. */
function LoadedObjectDialog({ type, action: { change, namespace, name }, purpose, onClose }: ObjectDialogProps) {
  const t = useMessages(messages);
  const { client } = useCluster();
  const { value: object, error } = useLoaded(
    (signal) => client.get<ActionObject>(type, { namespace, name }, { signal }),
    [client, namespace, name],
  );
  if (!object) {
    return (
      <Dialog title={purpose} size="small" onClose={onClose}>
        {error ? <RequestError error={error} /> : <Spinner label={t.loading} />}
      </Dialog>
    );
  }
  const requests = new ActionRequests(client, type, object);
  const context = { type, object, requests, onDone: onClose, onDeleted: onClose, onClose };
  if (change === 'undo') return <RollbackDialog {...context} />;
  return <DeleteDialog {...context} startsForced={change === 'force-delete'} />;
}
