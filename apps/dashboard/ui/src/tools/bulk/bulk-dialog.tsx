import { useEffect, useRef, useState } from 'react';
import { pluralTitle } from '../../cluster';
import { Button, Dialog, Notice, TextField } from '../../components';
import { defineMessages, useMessages } from '../../i18n';
import { ApiError, type ResourceType, type TableColumn, type TableRow } from '../../kubernetes';
import { useCluster } from '../../kubernetes-react';
import { type BulkActionId } from '../actions/actions';
import { AutoscalerWarning } from '../actions/autoscaler-warning';
import { useDeletionWarning } from '../actions/deletion-warning';
import { ActionRequests } from '../actions/requests';
import { type ActionObject } from '../common/workload';
import { replicasOf } from './replicas';
import { type Outcome, runBulk } from './run-bulk';

const messages = defineMessages({
  en: {
    scale: 'Scale',
    restart: 'Restart',
    cordon: 'Cordon',
    uncordon: 'Uncordon',
    delete: 'Delete',
    title: (action: string, kinds: string, count: string) => `${action} ${count} ${kinds}`,
    scaleLead: 'The number of pods changes for each of these objects.',
    restartLead: 'All pods of these objects are replaced by new ones, by the update strategy of each.',
    cordonLead: 'No new pods are scheduled to these nodes. Running pods stay.',
    uncordonLead: 'Pods can be scheduled to these nodes again.',
    deleteLead: 'These objects are deleted, and then the objects that they own.',
    replicas: 'Replicas',
    confirm: (count: string) => `Type ${count} to confirm`,
    paused: 'The Deployment is paused. Resume it first.',
    object: 'Object',
    change: 'Change',
    result: 'Result',
    more: (count: string) => `and ${count} others`,
    cancel: 'Cancel',
    stop: 'Stop',
    close: 'Close',
    waiting: 'Waiting',
    running: 'Requested',
    done: 'Done',
    failed: 'Failed',
    forbidden: 'Not allowed',
    conflict: 'Conflict',
    gone: 'No longer exists',
    progress: (done: string, failed: string, all: string) => `${done} of ${all} done, ${failed} failed`,
    retry: 'Those that failed remain selected.',
  },
  zh: {
    scale: '扩缩',
    restart: '重启',
    cordon: '封锁',
    uncordon: '解除封锁',
    delete: '删除',
    title: (action, kinds, count) => `${action} ${count} 个 ${kinds}`,
    scaleLead: '以下每个对象的 Pod 数量都会更改。',
    restartLead: '以下对象的所有 Pod 将按照各自的更新策略被新的 Pod 替换。',
    cordonLead: '不再向以下节点调度新的 Pod，正在运行的 Pod 不受影响。',
    uncordonLead: '可以再次向以下节点调度 Pod。',
    deleteLead: '以下对象将被删除，随后删除它们拥有的对象。',
    replicas: '副本数',
    confirm: (count) => `输入 ${count} 以确认`,
    paused: '此 Deployment 已暂停，请先恢复。',
    object: '对象',
    change: '更改',
    result: '结果',
    more: (count) => `以及另外 ${count} 个`,
    cancel: '取消',
    stop: '停止',
    close: '关闭',
    waiting: '等待中',
    running: '已请求',
    done: '完成',
    failed: '失败',
    forbidden: '没有权限',
    conflict: '冲突',
    gone: '已不存在',
    progress: (done, failed, all) => `共 ${all} 个，已完成 ${done} 个，失败 ${failed} 个`,
    retry: '失败的对象仍处于选中状态。',
  },
});

/** More would make the dialog slow. Failed ones come first. */
const maximumRows = 500;
const refreshMs = 100;

interface BulkDialogProps {
  type: ResourceType;
  action: BulkActionId;
  rows: readonly TableRow[];
  columns: readonly TableColumn[];
  /** Gets the uids of the objects for which the action has succeeded. */
  onClose: (done: ReadonlySet<string>) => void;
}

/** Names the objects that an action will change, then sends its requests and shows the result of each. */
export function BulkDialog({ type, action, rows, columns, onClose }: BulkDialogProps) {
  const t = useMessages(messages);
  const { client } = useCluster();
  const warning = useDeletionWarning(type);
  const [replicas, setReplicas] = useState('');
  const [typed, setTyped] = useState('');
  const [phase, setPhase] = useState<'asking' | 'running' | 'over'>('asking');
  const [, refresh] = useState(0);
  const outcomes = useRef(new Map<TableRow, Outcome>());
  const running = useRef<AbortController>(undefined);
  useEffect(() => () => running.current?.abort(), []);
  useEffect(() => {
    if (phase !== 'running') return undefined;
    const timer = setInterval(() => refresh((count) => count + 1), refreshMs);
    return () => clearInterval(timer);
  }, [phase]);

  const count = String(rows.length);
  const isConfirmed =
    action === 'scale' ? /^\d{1,9}$/.test(replicas) : action !== 'delete' || !warning || typed === count;

  const send = async ({ object }: TableRow): Promise<unknown> => {
    const { namespace, name } = object.metadata;
    const requests = new ActionRequests(client, type, object);
    if (action === 'scale') return requests.scale(Number(replicas));
    if (action === 'delete') return requests.delete('Background');
    if (action === 'cordon' || action === 'uncordon') return requests.setSchedulable(action === 'uncordon');
    // The table does not say whether a rollout is paused. kubectl refuses to restart it, too.
    const { spec } = await client.get<ActionObject>(type, { namespace, name });
    if (spec?.paused) throw new Error(t.paused);
    return requests.restart(new Date());
  };
  const start = async (): Promise<void> => {
    if (!isConfirmed || phase !== 'asking') return;
    const controller = (running.current = new AbortController());
    setPhase('running');
    await runBulk(rows, send, controller.signal, (row, outcome) => outcomes.current.set(row, outcome));
    if (!controller.signal.aborted) setPhase('over');
  };
  const stateOf = (row: TableRow): Outcome['state'] => outcomes.current.get(row)?.state ?? 'waiting';
  const withState = (state: Outcome['state']) => rows.filter((row) => stateOf(row) === state);
  const close = (): void => {
    running.current?.abort();
    onClose(new Set(withState('done').map(({ object }) => object.metadata.uid ?? '')));
  };
  const done = withState('done');
  const failed = withState('failed');
  const summary = t.progress(
    done.length.toLocaleString(),
    failed.length.toLocaleString(),
    rows.length.toLocaleString(),
  );
  const shown = [...failed, ...rows.filter((row) => stateOf(row) !== 'failed')].slice(0, maximumRows);
  const changeOf = (row: TableRow): string => {
    const former = replicasOf(row, columns);
    return action === 'scale' && isConfirmed ? `${former === undefined ? '' : `${former} → `}${replicas}` : '';
  };
  const actions =
    phase === 'asking' ? (
      <>
        <Button onClick={close}>{t.cancel}</Button>
        <Button
          kind={action === 'delete' ? 'danger' : 'primary'}
          disabled={!isConfirmed}
          autoFocus={action !== 'scale' && action !== 'delete'}
          onClick={() => void start()}
        >
          {t[action]}
        </Button>
      </>
    ) : (
      <Button kind={phase === 'over' ? 'primary' : 'plain'} onClick={close}>
        {phase === 'over' ? t.close : t.stop}
      </Button>
    );
  return (
    <Dialog
      title={t.title(t[action], rows.length === 1 ? type.kind : pluralTitle(type), rows.length.toLocaleString())}
      size="large"
      onClose={close}
      actions={actions}
    >
      <div className="stack">
        {phase === 'asking' ? (
          <>
            <p>{t[`${action}Lead`]}</p>
            {action === 'scale' && (
              <>
                <NumberField label={t.replicas} value={replicas} onChange={setReplicas} />
                <AutoscalerWarning type={type} objects={rows.map(({ object }) => object)} replicas={replicas} />
              </>
            )}
            {action === 'delete' && warning && (
              <>
                <Notice kind="warning">{warning}</Notice>
                <NumberField label={t.confirm(count)} value={typed} onChange={setTyped} />
              </>
            )}
          </>
        ) : (
          <>
            <p role="status">{summary}</p>
            <progress aria-label={summary} value={done.length + failed.length} max={rows.length} />
            {phase === 'over' && failed.length > 0 && <Notice kind="warning">{t.retry}</Notice>}
          </>
        )}
        <table className="outcome-table">
          <thead>
            <tr>
              <th scope="col">{t.object}</th>
              {(phase !== 'asking' || action === 'scale') && (
                <th scope="col">{phase === 'asking' ? t.change : t.result}</th>
              )}
            </tr>
          </thead>
          <tbody>
            {shown.map((row) => (
              <tr key={row.object.metadata.uid}>
                <th scope="row">
                  {[row.object.metadata.namespace, row.object.metadata.name].filter(Boolean).join('/')}
                </th>
                {phase !== 'asking' ? (
                  <td>
                    <Result outcome={outcomes.current.get(row) ?? { state: 'waiting' }} />
                  </td>
                ) : (
                  action === 'scale' && <td>{changeOf(row)}</td>
                )}
              </tr>
            ))}
          </tbody>
        </table>
        {rows.length > shown.length && <p className="muted">{t.more((rows.length - shown.length).toLocaleString())}</p>}
      </div>
    </Dialog>
  );
}

const marks = { waiting: '', running: '', done: 'success', failed: 'danger' };

function Result({ outcome }: { outcome: Outcome }) {
  const t = useMessages(messages);
  if (outcome.state !== 'failed') return <span className={`mark ${marks[outcome.state]}`}>{t[outcome.state]}</span>;
  const { error } = outcome;
  const code = error instanceof ApiError ? error.code : undefined;
  const text = { 403: t.forbidden, 404: t.gone, 409: t.conflict }[code ?? 0] ?? t.failed;
  return (
    <>
      <span className="mark danger">{text}</span>
      <span className="muted small block">{error.message}</span>
    </>
  );
}

interface NumberFieldProps {
  label: string;
  value: string;
  onChange: (value: string) => void;
}

function NumberField({ label, value, onChange }: NumberFieldProps) {
  return (
    <TextField label={label} inputMode="numeric" autoFocus value={value} onChange={(text) => onChange(text.trim())} />
  );
}
