import { type ReactNode, Suspense, useId, useState } from 'react';
import { Icon, Notice, onDemand, Spinner } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { type KubernetesObject } from '../kubernetes';
import { type Polled } from '../use-polled';
import { CauseRow } from './cause-row';
import { type DialogAction } from './step-actions';
import { type OpenStep } from './step-list';
import { type CauseList, type ShownCause, useCauses } from './use-causes';

const messages = defineMessages({
  en: {
    title: 'What is wrong',
    looking: 'Looking for problems',
    failed: 'The search for problems has failed',
    fine: 'No problems found',
    fineDetail: 'The cluster’s components, nodes, workloads, Services, routes and volumes were checked.',
    uninspected: 'The sockets or responses of some pods could not be inspected.',
    forbidden: 'Only what you may read was checked.',
    unread: (resources: string) => `Problems may be missing, because these could not be read: ${resources}`,
    workloads: 'workloads',
    cluster: 'the cluster’s own problems',
    more: (count: number) => `${count.toLocaleString()} more. Choose a namespace, or run nestor why.`,
  },
  zh: {
    title: '存在的问题',
    looking: '正在查找问题',
    failed: '查找问题失败',
    fine: '未发现问题',
    fineDetail: '已检查集群组件、节点、工作负载、Service、路由和卷。',
    uninspected: '部分 Pod 的套接字或响应无法检查。',
    forbidden: '仅检查了您有权读取的内容。',
    unread: (resources) => `以下内容无法读取，因此可能遗漏了问题：${resources}`,
    workloads: '工作负载',
    cluster: '集群自身的问题',
    more: (count) => `还有 ${count.toLocaleString()} 个。请选择命名空间，或运行 nestor why。`,
  },
});

const StepDialog = onDemand(async () => (await import('./step-dialog')).StepDialog);

/** Many healthy pods cannot be inspected, such as those without `cat`. */
const isInspection = (resource: string): boolean => ['pods/exec', 'pods/portforward'].includes(resource);

/** The resources that the user may read, and whose reading has failed. */
function listFailures({ unread }: CauseList): string[] {
  return [...new Set(unread.filter(({ isForbidden }) => !isForbidden).map(({ resource }) => resource))];
}

/** The causes in the cluster or in one namespace, or that there are none. */
export function OverviewCauses({ causes }: { causes: Polled<CauseList> }) {
  const t = useMessages(messages);
  const { value: list, error } = causes;
  const allFine = list && (
    <div className="card all-fine">
      <Icon name="check" size={20} />
      <div>
        <h2>{t.fine}</h2>
        <p className="muted">{list.unread.some(({ isForbidden }) => isForbidden) ? t.forbidden : t.fineDetail}</p>
        {listFailures(list).some(isInspection) && <p className="muted">{t.uninspected}</p>}
      </div>
    </div>
  );
  return (
    <>
      {!list && !error && (
        <div className="card all-fine">
          <Spinner label={t.looking} />
          <p className="muted" aria-hidden="true">
            {t.looking}
          </p>
        </div>
      )}
      <Causes causes={causes} whenFine={allFine} />
    </>
  );
}

/** The causes that are in an object or affect it. */
export function ObjectCauses({ object: { kind, metadata } }: { object: KubernetesObject }) {
  return <Causes causes={useCauses({ namespace: metadata.namespace, kind, name: metadata.name })} />;
}

interface ClusterCausesProps {
  namespace?: string;
  isShown: (cause: ShownCause) => boolean;
  /** Also diagnoses the namespace's objects, which takes longer. */
  isDiagnosed?: boolean;
}

/** The problems that the cluster reports about itself, as far as they are the subject of a page. */
export function ClusterCauses({ namespace, isShown, isDiagnosed = false }: ClusterCausesProps) {
  const { value, error } = useCauses({ namespace, only: isDiagnosed ? undefined : 'cluster' });
  const items = value?.items.filter(isShown) ?? [];
  return <Causes causes={{ value: value && { ...value, items, count: items.length }, error }} />;
}

interface CausesProps {
  causes: Polled<CauseList>;
  /** Shown only if there are no causes, and no read has failed. */
  whenFine?: ReactNode;
}

function Causes({ causes: { value, error }, whenFine }: CausesProps) {
  const t = useMessages(messages);
  // The dialog outlives the problem that it ends.
  const [step, setStep] = useState<{ action: DialogAction; purpose: string }>();
  const list = error ? undefined : value;
  const names: Partial<Record<string, string>> = { workloads: t.workloads, 'problems of the cluster': t.cluster };
  const failures = (list ? listFailures(list) : []).filter((resource) => !isInspection(resource));
  return (
    <>
      {error && (
        <Notice kind="warning" title={t.failed}>
          {error.message}
        </Notice>
      )}
      {list && list.count > 0 && <CauseCard list={list} open={(action, purpose) => setStep({ action, purpose })} />}
      {failures.length > 0 && (
        <Notice kind="warning">{t.unread(failures.map((resource) => names[resource] ?? resource).join(', '))}</Notice>
      )}
      {list?.count === 0 && failures.length === 0 && whenFine}
      {step && (
        <Suspense>
          <StepDialog {...step} onClose={() => setStep(undefined)} />
        </Suspense>
      )}
    </>
  );
}

function CauseCard({ list: { items, count }, open }: { list: CauseList; open: OpenStep }) {
  const t = useMessages(messages);
  const id = useId();
  return (
    <section className="card section" aria-labelledby={id}>
      <h2 id={id}>
        {t.title} <span className="count">{count.toLocaleString()}</span>
      </h2>
      <ul className="causes">
        {items.map((cause) => (
          <CauseRow key={JSON.stringify([cause.id, cause.object, cause.params])} cause={cause} open={open} />
        ))}
      </ul>
      {count > items.length && <p className="section-note muted">{t.more(count - items.length)}</p>}
    </section>
  );
}
