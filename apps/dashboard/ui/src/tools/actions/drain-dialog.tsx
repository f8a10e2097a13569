import { useEffect, useMemo, useRef, useState } from 'react';
import { Button, Check, Dialog, Notice, Spinner } from '../../components';
import { defineMessages, useMessages } from '../../i18n';
import { useCluster, useFeed } from '../../kubernetes-react';
import { RequestError } from '../common/request-error';
import { type ActionDialogContext } from './context';
import { evictPods, type PodProgress } from './drain';
import { type DisruptionBudget, type DrainOptions, planDrain, type PlannedPod, type Pod } from './drain-plan';
import { DrainVolumes } from './drain-volumes';

const messages = defineMessages({
  en: {
    title: (name: string) => `Drain ${name}`,
    drain: 'Drain',
    stop: 'Stop',
    close: 'Close',
    cancel: 'Cancel',
    loading: 'Loading the pods',
    explanation: 'No new pods are scheduled to the node, and its pods are evicted.',
    deleteEmptyDirData: 'Evict pods with emptyDir volumes. The data in them is lost.',
    deleteUncontrolled: 'Evict pods without a controller. Nothing creates them again.',
    summary: (evict: number, stay: number, refused: number) =>
      `${evict} to evict, ${stay} stay${refused ? `, ${refused} prevent the drain` : ''}`,
    refused: 'Some pods would be lost, or lose data. Choose above to evict them anyway.',
    pod: 'Pod',
    outcome: 'What happens',
    evict: 'is evicted',
    stay: 'stays',
    refuse: 'prevents the drain',
    daemonSet: 'belongs to a DaemonSet',
    mirror: 'static pod of the node',
    emptyDir: 'has data in an emptyDir volume',
    uncontrolled: 'has no controller',
    blockedBy: (budget: string) => `waits: the PodDisruptionBudget ${budget} allows no disruption now`,
    waiting: 'waiting',
    evicting: 'requesting the eviction',
    terminating: 'is terminating',
    gone: 'has gone',
    blocked: 'must wait',
    failed: 'failed',
    progress: (gone: number, total: number) => `${gone} of ${total} pods have gone`,
    finished: 'The node is drained. It stays cordoned until you uncordon it.',
    incomplete: 'Some pods could not be evicted. The node stays cordoned. Repeat the drain.',
    disconnected: 'The connection is lost, and the drain has not finished. Open the dashboard again and repeat it.',
    stopped: (name: string) => `Stopped draining ${name}. It stays cordoned.`,
    empty: 'No pods run on this node.',
  },
  zh: {
    title: (name) => `排空 ${name}`,
    drain: '排空',
    stop: '停止',
    close: '关闭',
    cancel: '取消',
    loading: '正在加载 Pod',
    explanation: '不再向此节点调度新的 Pod，并驱逐其上的 Pod。',
    deleteEmptyDirData: '驱逐使用 emptyDir 卷的 Pod。卷中的数据将丢失。',
    deleteUncontrolled: '驱逐没有控制器的 Pod。它们不会被重新创建。',
    summary: (evict, stay, refused) => `驱逐 ${evict} 个，保留 ${stay} 个${refused ? `，${refused} 个阻止排空` : ''}`,
    refused: '部分 Pod 会丢失，或丢失数据。请在上方选择仍要驱逐它们。',
    pod: 'Pod',
    outcome: '结果',
    evict: '将被驱逐',
    stay: '保留',
    refuse: '阻止排空',
    daemonSet: '属于 DaemonSet',
    mirror: '节点的静态 Pod',
    emptyDir: '在 emptyDir 卷中有数据',
    uncontrolled: '没有控制器',
    blockedBy: (budget) => `等待：PodDisruptionBudget ${budget} 目前不允许中断`,
    waiting: '等待中',
    evicting: '正在请求驱逐',
    terminating: '正在终止',
    gone: '已离开',
    blocked: '需要等待',
    failed: '失败',
    progress: (gone, total) => `${total} 个 Pod 中有 ${gone} 个已离开`,
    finished: '节点已排空。在解除封锁之前，它将保持封锁。',
    incomplete: '部分 Pod 无法驱逐。节点保持封锁。请再次排空。',
    disconnected: '连接已中断，排空尚未完成。请重新打开仪表板并再次排空。',
    stopped: (name) => `已停止排空 ${name}。节点保持封锁。`,
    empty: '此节点上没有运行 Pod。',
  },
});

type Words = (typeof messages)['en'];

const budgetType = {
  group: 'policy',
  version: 'v1',
  plural: 'poddisruptionbudgets',
  singular: 'poddisruptionbudget',
  kind: 'PodDisruptionBudget',
  shortNames: ['pdb'],
  isNamespaced: true,
  verbs: ['list', 'watch'],
  subresources: ['status'],
};

interface Run {
  pods: readonly PlannedPod[];
  progress: ReadonlyMap<string, PodProgress>;
  isOver: boolean;
}

/** Shows what would happen to each pod, then evicts them and follows that. Closing it stops the evictions. */
export function DrainDialog({ object, requests, onDone, onClose }: ActionDialogContext) {
  const t = useMessages(messages);
  const { client, discovery, feeds } = useCluster();
  const { name = '' } = object.metadata;
  const podType = discovery.find('', 'pods');
  const pods = useFeed(podType && feeds.objects<Pod>(podType, { fieldSelector: `spec.nodeName=${name}` }));
  const budgets = useFeed(feeds.objects<DisruptionBudget>(budgetType));
  const [options, setOptions] = useState<DrainOptions>({ deleteEmptyDirData: false, deleteUncontrolled: false });
  const [run, setRun] = useState<Run>();
  const [error, setError] = useState<Error>();
  const running = useRef<AbortController>(undefined);
  useEffect(() => () => running.current?.abort(), []);

  const plan = useMemo(
    () => planDrain(pods?.items ?? [], budgets.items, options),
    [pods?.items, budgets.items, options],
  );
  const isLoaded = pods?.phase === 'live' && budgets.phase !== 'loading';
  const isCutOff = run?.isOver === false && pods?.phase === 'reconnecting';
  const isRefused = plan.some(({ outcome }) => outcome === 'refused');

  const drain = async (): Promise<void> => {
    const leaving = plan.filter(({ outcome }) => outcome === 'evict');
    const controller = (running.current = new AbortController());
    const progress = new Map<string, PodProgress>(
      leaving.map(({ pod }) => [pod.metadata.uid ?? '', { state: 'waiting' }]),
    );
    const show = (isOver: boolean): void => {
      if (!controller.signal.aborted) setRun({ pods: leaving, progress: new Map(progress), isOver });
    };
    setError(undefined);
    show(false);
    try {
      await requests.setSchedulable(false);
      const targets = leaving.map(({ pod }) => pod);
      await evictPods(client, name, targets, controller.signal, (pod, state) => {
        progress.set(pod.metadata.uid ?? '', state);
        show(false);
      });
      show(true);
    } catch (reason) {
      setRun(undefined);
      setError(reason as Error);
    }
  };
  const close = (): void => {
    if (run && !run.isOver) onDone(t.stopped(name));
    onClose();
  };
  const check = (option: keyof DrainOptions) => (
    <Check label={t[option]} isChecked={options[option]} onChange={(is) => setOptions({ ...options, [option]: is })} />
  );
  const actions = run ? (
    <Button kind={run.isOver ? 'primary' : 'plain'} onClick={close}>
      {run.isOver ? t.close : t.stop}
    </Button>
  ) : (
    <>
      <Button onClick={close}>{t.cancel}</Button>
      <Button kind="primary" disabled={!isLoaded || isRefused} onClick={() => void drain()}>
        {t.drain}
      </Button>
    </>
  );
  return (
    <Dialog title={t.title(name)} size="large" onClose={close} actions={actions}>
      <div className="stack">
        {error && <RequestError error={error} />}
        {pods?.error && <RequestError error={pods.error} />}
        {isCutOff && <Notice kind="error" title={t.disconnected} isAlert />}
        <DrainVolumes node={name} />
        {run ? (
          <Progress run={run} t={t} />
        ) : (
          <>
            <p>{t.explanation}</p>
            {check('deleteEmptyDirData')}
            {check('deleteUncontrolled')}
            {isLoaded ? <Preview plan={plan} t={t} /> : !pods?.error && <Spinner label={t.loading} />}
          </>
        )}
      </div>
    </Dialog>
  );
}

const nameOf = ({ metadata }: Pod) => `${metadata.namespace}/${metadata.name}`;

function Preview({ plan, t }: { plan: readonly PlannedPod[]; t: Words }) {
  const count = (wanted: string) => plan.filter(({ outcome }) => outcome === wanted).length;
  if (plan.length === 0) return <p className="muted">{t.empty}</p>;
  const words = { evict: t.evict, stay: t.stay, refused: t.refuse };
  const order = { refused: 0, evict: 1, stay: 2 };
  return (
    <>
      <p role="status">
        <strong>{t.summary(count('evict'), count('stay'), count('refused'))}</strong>
      </p>
      {count('refused') > 0 && <Notice kind="warning">{t.refused}</Notice>}
      <PodTable
        t={t}
        rows={[...plan]
          .sort((a, b) => order[a.outcome] - order[b.outcome])
          .map(({ pod, outcome, reasons, blockedBy }) => ({
            pod,
            mark: outcome === 'refused' ? 'danger' : blockedBy ? 'warning' : '',
            text: words[outcome],
            details: [
              ...reasons.map((reason) => t[reason]),
              ...(blockedBy ? [t.blockedBy(blockedBy.metadata.name ?? '')] : []),
            ],
          }))}
      />
    </>
  );
}

function Progress({ run, t }: { run: Run; t: Words }) {
  const states = [...run.progress.values()];
  const gone = states.filter(({ state }) => state === 'gone').length;
  const isDrained = gone === states.length;
  return (
    <>
      <p role="status">{t.progress(gone, states.length)}</p>
      <progress aria-label={t.progress(gone, states.length)} value={gone} max={Math.max(1, states.length)} />
      {run.isOver && <Notice kind={isDrained ? 'info' : 'warning'}>{isDrained ? t.finished : t.incomplete}</Notice>}
      <PodTable
        t={t}
        rows={run.pods.map(({ pod }) => {
          const progress = run.progress.get(pod.metadata.uid ?? '') ?? { state: 'waiting' };
          return {
            pod,
            mark: { failed: 'danger', blocked: 'warning', gone: 'success' }[progress.state as 'failed'] ?? '',
            text: t[progress.state],
            details: 'message' in progress ? [progress.message] : [],
          };
        })}
      />
    </>
  );
}

interface Row {
  pod: Pod;
  mark: string;
  text: string;
  details: readonly string[];
}

function PodTable({ rows, t }: { rows: readonly Row[]; t: Words }) {
  return (
    <table className="outcome-table">
      <thead>
        <tr>
          <th scope="col">{t.pod}</th>
          <th scope="col">{t.outcome}</th>
        </tr>
      </thead>
      <tbody>
        {rows.map(({ pod, mark, text, details }) => (
          <tr key={pod.metadata.uid}>
            <th scope="row">{nameOf(pod)}</th>
            <td>
              <span className={`mark ${mark}`}>{text}</span>
              {details.length > 0 && <span className="muted small block">{details.join('; ')}</span>}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
