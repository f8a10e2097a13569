import { type ComponentType, lazy, Suspense, useMemo, useState } from 'react';
import { Button, Dialog } from '../../components';
import { defineMessages, useMessages } from '../../i18n';
import { type AccessRequest, type KubernetesObject, type ResourceType } from '../../kubernetes';
import { useAccess, useCluster } from '../../kubernetes-react';
import { RequestError } from '../common/request-error';
import { type ActionObject } from '../common/workload';
import { type ActionId, actionsOf } from './actions';
import { type ActionDialogContext } from './context';
import { ActionRequests } from './requests';

const messages = defineMessages({
  en: {
    actions: 'Actions',
    scale: 'Scale',
    restart: 'Restart',
    pause: 'Pause rollout',
    resume: 'Resume rollout',
    rollback: 'Roll back',
    trigger: 'Run now',
    suspend: 'Suspend',
    unsuspend: 'Resume',
    cordon: 'Cordon',
    uncordon: 'Uncordon',
    drain: 'Drain',
    delete: 'Delete',
    paused: 'Changes to the pod template take effect when you resume the rollout.',
    resumed: 'The rollout continues.',
    suspended: 'Suspended.',
    unsuspended: 'Resumed.',
    cordoned: 'No new pods are scheduled to this node.',
    uncordoned: 'Pods can be scheduled to this node again.',
    forbidden: 'You are not allowed to do this',
    needed: (verb: string, resource: string, place: string) =>
      `It needs the permission to ${verb} ${resource}${place && ` in the namespace ${place}`}. An administrator can grant it with a Role.`,
    close: 'Close',
  },
  zh: {
    actions: '操作',
    scale: '扩缩',
    restart: '重启',
    pause: '暂停发布',
    resume: '恢复发布',
    rollback: '回滚',
    trigger: '立即运行',
    suspend: '挂起',
    unsuspend: '恢复',
    cordon: '封锁',
    uncordon: '解除封锁',
    drain: '排空',
    delete: '删除',
    paused: '对 Pod 模板的更改将在恢复发布后生效。',
    resumed: '发布已继续。',
    suspended: '已挂起。',
    unsuspended: '已恢复。',
    cordoned: '不再向此节点调度新的 Pod。',
    uncordoned: '可以再次向此节点调度 Pod。',
    forbidden: '您没有执行此操作的权限',
    needed: (verb, resource, place) =>
      `需要${place && `在命名空间 ${place} 中`}对 ${resource} 执行 ${verb} 的权限。管理员可以通过 Role 授予。`,
    close: '关闭',
  },
});

type DialogComponent = ComponentType<ActionDialogContext>;

const dialogs: Partial<Record<ActionId, DialogComponent>> = {
  scale: lazy(async () => ({ default: (await import('./scale-dialog')).ScaleDialog })),
  restart: lazy(async () => ({ default: (await import('./restart-dialog')).RestartDialog })),
  rollback: lazy(async () => ({ default: (await import('./rollback-dialog')).RollbackDialog })),
  trigger: lazy(async () => ({ default: (await import('./trigger-dialog')).TriggerDialog })),
  drain: lazy(async () => ({ default: (await import('./drain-dialog')).DrainDialog })),
  delete: lazy(async () => ({ default: (await import('./delete-dialog')).DeleteDialog })),
};

/** Actions that are easily undone need no dialog. */
const immediate = {
  pause: { run: (requests: ActionRequests) => requests.setPaused(true), done: 'paused' },
  resume: { run: (requests: ActionRequests) => requests.setPaused(false), done: 'resumed' },
  suspend: { run: (requests: ActionRequests) => requests.setSuspended(true), done: 'suspended' },
  unsuspend: { run: (requests: ActionRequests) => requests.setSuspended(false), done: 'unsuspended' },
  cordon: { run: (requests: ActionRequests) => requests.setSchedulable(false), done: 'cordoned' },
  uncordon: { run: (requests: ActionRequests) => requests.setSchedulable(true), done: 'uncordoned' },
} as const;

interface ObjectActionsProps {
  type: ResourceType;
  /** The whole object in its latest version. */
  object: KubernetesObject;
  without?: ActionId;
  onDeleted?: () => void;
}

/** Buttons for what can be done with an object. */
export function ObjectActions({ type, object, without, onDeleted }: ObjectActionsProps) {
  const t = useMessages(messages);
  const { client } = useCluster();
  const [open, setOpen] = useState<ActionId>();
  const [running, setRunning] = useState<ActionId>();
  const [result, setResult] = useState<string | Error>();
  const requests = useMemo(() => new ActionRequests(client, type, object as ActionObject), [client, type, object]);
  const actions = actionsOf(type, object as ActionObject).filter(({ id }) => id !== without);
  const OpenDialog = open && dialogs[open];

  const start = (id: ActionId): void => {
    setResult(undefined);
    if (!(id in immediate)) return setOpen(id);
    const { run, done } = immediate[id as keyof typeof immediate];
    setRunning(id);
    run(requests)
      .then(() => setResult(t[done]), setResult)
      .finally(() => setRunning(undefined));
  };
  return (
    <div className="object-actions">
      <div className="action-buttons" role="group" aria-label={t.actions}>
        {actions.map(({ id, access }) => (
          <ActionButton
            key={id}
            label={t[id]}
            access={access}
            isDanger={id === 'delete'}
            isBusy={running === id}
            run={() => start(id)}
          />
        ))}
      </div>
      <p className="action-result" role="status">
        {typeof result === 'string' && result}
      </p>
      {result instanceof Error && <RequestError error={result} />}
      {OpenDialog && (
        <Suspense>
          <OpenDialog
            type={type}
            object={object}
            requests={requests}
            onDone={setResult}
            onDeleted={() => onDeleted?.()}
            onClose={() => setOpen(undefined)}
          />
        </Suspense>
      )}
    </div>
  );
}

interface ActionButtonProps {
  label: string;
  access: AccessRequest;
  isDanger?: boolean;
  isBusy?: boolean;
  run: () => void;
}

/** Without permission it stays in reach of the keyboard, and says what is missing. */
export function ActionButton({ label, access, isDanger, isBusy, run }: ActionButtonProps) {
  const t = useMessages(messages);
  const response = useAccess(access);
  const [isExplained, setExplained] = useState(false);
  const isForbidden = response?.isAllowed === false;
  const resource = [access.resource, access.subresource].filter(Boolean).join('/');
  return (
    <>
      <Button
        kind={isDanger ? 'danger' : 'plain'}
        className={isForbidden ? 'forbidden' : ''}
        icon={isForbidden ? 'lock' : undefined}
        isBusy={isBusy}
        onClick={isForbidden ? () => setExplained(true) : run}
      >
        {label}
        {isForbidden && <span className="visually-hidden">{` (${t.forbidden})`}</span>}
      </Button>
      {isExplained && (
        <Dialog
          title={t.forbidden}
          size="small"
          onClose={() => setExplained(false)}
          actions={<Button onClick={() => setExplained(false)}>{t.close}</Button>}
        >
          <p>{t.needed(access.verb, resource, access.namespace ?? '')}</p>
          {response?.reason && <p className="muted small">{response.reason}</p>}
        </Dialog>
      )}
    </>
  );
}
