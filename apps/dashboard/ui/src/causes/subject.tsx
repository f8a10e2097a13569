import type { ObjectRef } from '#diagnosis';
import { nameOfType } from '../cluster';
import { useSeesControlPlane } from '../control-plane-access';
import { defineMessages, useMessages } from '../i18n';
import { useCluster } from '../kubernetes-react';
import { Link, objectPath } from '../router';
import { useSession } from '../session';

/** The kinds of subjects that are no objects of the API. */
const kindLabels = defineMessages<Record<string, string>>({
  en: { Component: 'Component', Cluster: 'Cluster', Machine: 'Machine', ClaimData: 'Data of a claim' },
  zh: { Component: '组件', Cluster: '集群', Machine: '机器', ClaimData: '卷申领的数据' },
});

/** The names of the subjects of the kind Cluster. */
const clusterLabels = defineMessages<Record<string, string>>({
  en: { alerts: 'Alerts', backups: 'Backups', settings: 'Settings', version: 'Version', workloads: 'Workloads' },
  zh: { alerts: '告警', backups: '备份', settings: '设置', version: '版本', workloads: '工作负载' },
});

/** What a problem is about, with a link to its page. */
export function Subject({ target }: { target: ObjectRef }) {
  const kinds = useMessages(kindLabels);
  const clusterNames = useMessages(clusterLabels);
  const { apiVersion, kind, namespace, name } = target;
  const isObject = apiVersion !== '';
  const text = (!isObject && kind === 'Cluster' && clusterNames[name]) || name;
  return (
    <>
      <ObjectLink target={target} text={text} />
      <span className="muted small">{[(!isObject && kinds[kind]) || kind, namespace].filter(Boolean).join(' · ')}</span>
    </>
  );
}

export function ObjectLink({ target, text }: { target: ObjectRef; text: string }) {
  const { discovery } = useCluster();
  const { hasServers } = useSession().session;
  const seesControlPlane = useSeesControlPlane();
  const { apiVersion, namespace, name } = target;
  const type = apiVersion === '' ? undefined : discovery.forObject(target);
  const path = type
    ? objectPath({ resource: nameOfType(type), namespace, name })
    : findPage(target, { hasServers, seesControlPlane });
  return path ? <Link to={path}>{text}</Link> : <strong>{text}</strong>;
}

function findPage(
  { apiVersion, kind, name }: ObjectRef,
  { hasServers, seesControlPlane }: Record<'hasServers' | 'seesControlPlane', boolean>,
): string | undefined {
  if (apiVersion !== '') return undefined;
  if (kind === 'Cluster' && name === 'workloads') return '/resources/pods';
  if (!hasServers) return kind === 'Component' && seesControlPlane ? '/control-plane' : undefined;
  if (kind === 'ClaimData') return `/volumes?claim=${name}`;
  if (kind === 'Cluster' && name === 'backups') return '/backups';
  return ['Component', 'Cluster', 'Machine'].includes(kind) ? '/servers' : undefined;
}
