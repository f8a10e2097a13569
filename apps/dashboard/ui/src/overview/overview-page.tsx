import { type ComponentType, type ReactNode } from 'react';
import { hasOutage, OverviewCauses, useCauses } from '../causes';
import { Notice } from '../components';
import { useNamespace } from '../cluster';
import { defineMessages, useMessages } from '../i18n';
import { Link, listPath } from '../router';
import { usePageTitle } from '../router/page-title';
import { useSession } from '../session';
import { CapacityCard } from './capacity-card';
import { FairSharesCard } from './fair-shares-card';
import { Safety } from './safety';
import { type Count, useOverview } from './use-overview';

const messages = defineMessages({
  en: {
    title: 'Overview',
    nodes: 'Nodes ready',
    pods: 'Pods ready',
    deployments: 'Deployments available',
    of: (part: number, total: number) => `${part.toLocaleString()} of ${total.toLocaleString()}`,
    unknown: 'Unknown',
    lastKnown: (count: string) => `last known: ${count}`,
    forbidden: 'You may not see the whole cluster',
    choose: 'Choose a namespace above that your account has access to.',
  },
  zh: {
    title: '概览',
    nodes: '就绪节点',
    pods: '就绪的 Pod',
    deployments: '可用的 Deployment',
    of: (part, total) => `${part.toLocaleString()} / ${total.toLocaleString()}`,
    unknown: '未知',
    lastKnown: (count) => `最后已知：${count}`,
    forbidden: '您无权查看整个集群',
    choose: '请在上方选择您有权访问的命名空间。',
  },
});

interface OverviewPageProps {
  /** Passed in, because the folder of the Compose pages depends on this one. */
  ProjectsCard: ComponentType<{ isOutdated: boolean }>;
}

export function OverviewPage({ ProjectsCard }: OverviewPageProps) {
  const t = useMessages(messages);
  usePageTitle(t.title);
  const { session } = useSession();
  const namespace = useNamespace();
  const { capacity, nodes, pods, deployments, error } = useOverview();
  const causes = useCauses({ namespace });
  const isOutdated = hasOutage(causes);

  let content: ReactNode;
  if (error) {
    content = (
      <Notice kind={error.code === 403 ? 'forbidden' : 'error'} title={error.code === 403 ? t.forbidden : undefined}>
        {error.code === 403 ? t.choose : error.message}
      </Notice>
    );
  } else {
    content = (
      <>
        <div className="tiles">
          {nodes && <Tile title={t.nodes} to={listPath('nodes')} count={nodes} isOutdated={isOutdated} />}
          {pods && <Tile title={t.pods} to={listPath('pods')} count={pods} isOutdated={isOutdated} />}
          {deployments && (
            <Tile title={t.deployments} to={listPath('deployments.apps')} count={deployments} isOutdated={isOutdated} />
          )}
        </div>
        {capacity && <CapacityCard capacity={capacity} />}
        <FairSharesCard />
      </>
    );
  }
  return (
    <div className="overview">
      <div className="page-header">
        <h1>{t.title}</h1>
        <span className="muted">{[namespace ?? session.cluster, session.version].join(' · ')}</span>
      </div>
      <OverviewCauses causes={causes} />
      {session.hasServers && <Safety namespace={namespace} />}
      <ProjectsCard isOutdated={isOutdated} />
      {content}
    </div>
  );
}

interface TileProps {
  title: string;
  to: string;
  count: Count;
  /** During an outage, the statuses that were counted may be old. */
  isOutdated: boolean;
}

function Tile({ title, to, count, isOutdated }: TileProps) {
  const t = useMessages(messages);
  const isPartial = count !== 'loading' && count.ready < count.total;
  const text = count === 'loading' ? '…' : t.of(count.ready, count.total);
  return (
    <Link className="card tile" to={to}>
      <span className="muted">{title}</span>
      <span className={isPartial && !isOutdated ? 'tile-value partial' : 'tile-value'}>
        {isOutdated ? t.unknown : text}
      </span>
      {isOutdated && <span className="muted small">{t.lastKnown(text)}</span>}
    </Link>
  );
}
