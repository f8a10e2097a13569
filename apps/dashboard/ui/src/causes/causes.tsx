import { useId } from 'react';
import { Icon, Notice, Spinner } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { type KubernetesObject } from '../kubernetes';
import { CauseRow } from './cause-row';
import { type CauseList, useCauses } from './use-causes';

const messages = defineMessages({
  en: {
    title: 'What is wrong',
    looking: 'Looking for problems',
    failed: 'The search for problems has failed',
    fine: 'No problems found in the applications',
    fineDetail: 'Nodes, workloads, Services, routes and volumes were checked.',
    uninspected: 'The sockets or responses of some pods could not be inspected.',
    forbidden: 'Only what you may read was checked.',
    unread: (resources: string) => `Problems may be missing, because these could not be read: ${resources}`,
    more: (count: number) => `${count.toLocaleString()} more. Choose a namespace, or run nestor why.`,
  },
  zh: {
    title: '存在的问题',
    looking: '正在查找问题',
    failed: '查找问题失败',
    fine: '未在应用中发现问题',
    fineDetail: '已检查节点、工作负载、Service、路由和卷。',
    uninspected: '部分 Pod 的套接字或响应无法检查。',
    forbidden: '仅检查了您有权读取的内容。',
    unread: (resources) => `以下资源无法读取，因此可能遗漏了问题：${resources}`,
    more: (count) => `还有 ${count.toLocaleString()} 个。请选择命名空间，或运行 nestor why。`,
  },
});

/** The causes in the cluster or in one namespace, or that there are none. */
export function OverviewCauses({ namespace }: { namespace: string | undefined }) {
  const t = useMessages(messages);
  const { list, error } = useCauses({ namespace });
  if (error) return <Failure error={error} />;
  if (!list) return <Spinner label={t.looking} isPage />;
  const failed = new Set(list.unread.filter(({ isForbidden }) => !isForbidden).map(({ resource }) => resource));
  // Many healthy pods cannot be inspected, such as those without `cat`.
  const hasUninspected = ['pods/exec', 'pods/portforward'].filter((resource) => failed.delete(resource)).length > 0;
  return (
    <>
      {failed.size > 0 && <Notice kind="warning">{t.unread([...failed].join(', '))}</Notice>}
      {list.count > 0 && <CauseCard list={list} />}
      {list.count === 0 && failed.size === 0 && (
        <div className="card all-fine">
          <Icon name="check" size={20} />
          <div>
            <h2>{t.fine}</h2>
            <p className="muted">{list.unread.some(({ isForbidden }) => isForbidden) ? t.forbidden : t.fineDetail}</p>
            {hasUninspected && <p className="muted">{t.uninspected}</p>}
          </div>
        </div>
      )}
    </>
  );
}

/** The causes that are in an object or affect it. */
export function ObjectCauses({ object: { kind, metadata } }: { object: KubernetesObject }) {
  const { list, error } = useCauses({ namespace: metadata.namespace, kind, name: metadata.name });
  if (error) return <Failure error={error} />;
  return list && list.count > 0 && <CauseCard list={list} />;
}

function Failure({ error }: { error: Error }) {
  const t = useMessages(messages);
  return (
    <Notice kind="warning" title={t.failed}>
      {error.message}
    </Notice>
  );
}

function CauseCard({ list: { items, count } }: { list: CauseList }) {
  const t = useMessages(messages);
  const id = useId();
  return (
    <section className="card section" aria-labelledby={id}>
      <h2 id={id}>
        {t.title} <span className="count">{count.toLocaleString()}</span>
      </h2>
      <ul className="causes">
        {items.map((cause) => (
          <CauseRow key={JSON.stringify([cause.id, cause.object, cause.params])} cause={cause} />
        ))}
      </ul>
      {count > items.length && <p className="section-note muted">{t.more(count - items.length)}</p>}
    </section>
  );
}
