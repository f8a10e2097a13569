import { type ReactNode } from 'react';
import { nameOfType } from '../cluster';
import { onDemand } from '../components';
import { type KubernetesObject, type ResourceType } from '../kubernetes';
import { HistoryList } from '../history';
import { PortForwardTab } from '../port-forwards/port-forwards';
import { LogViewer, Terminal, UsageCharts, YamlEditor } from '../tools';

interface ObjectTab {
  id: 'logs' | 'terminal' | 'ports' | 'usage' | 'timeline' | 'yaml' | 'history';
  appliesTo: (type: ResourceType) => boolean;
  render: (type: ResourceType, object: KubernetesObject) => ReactNode;
}

/** Kinds with pods of their own. */
const withPods = new Set([
  'pods',
  'services',
  'replicationcontrollers',
  'deployments.apps',
  'replicasets.apps',
  'statefulsets.apps',
  'daemonsets.apps',
  'jobs.batch',
]);

const withRollouts = new Set(['deployments.apps', 'statefulsets.apps', 'daemonsets.apps']);

const TimelineTab = onDemand(async () => (await import('../timeline/timeline-tab')).TimelineTab);

const tabs: readonly ObjectTab[] = [
  {
    id: 'logs',
    appliesTo: (type) => withPods.has(nameOfType(type)),
    render: (type, object) => <LogViewer type={type} object={object} />,
  },
  {
    id: 'terminal',
    appliesTo: (type) => nameOfType(type) === 'pods',
    render: (type, object) => <Terminal type={type} object={object} />,
  },
  {
    id: 'ports',
    appliesTo: (type) => withPods.has(nameOfType(type)),
    render: (type, object) => <PortForwardTab type={type} object={object} />,
  },
  {
    id: 'usage',
    appliesTo: (type) => nameOfType(type) === 'nodes' || (withPods.has(nameOfType(type)) && type.plural !== 'services'),
    render: (type, object) => <UsageCharts type={type} object={object} />,
  },
  {
    id: 'timeline',
    appliesTo: (type) => withRollouts.has(nameOfType(type)),
    render: (type, object) => <TimelineTab type={type} object={object} />,
  },
  {
    id: 'yaml',
    appliesTo: () => true,
    render: (type, { metadata: { namespace, name = '' } }) => (
      <YamlEditor type={type} namespace={namespace} name={name} />
    ),
  },
  {
    id: 'history',
    appliesTo: () => true,
    render: ({ kind }, { metadata: { namespace, name } }) => (
      <HistoryList collection="changes" query={{ namespace, kind, name, since: '30d' }} />
    ),
  },
];

/** The tabs that this kind has, apart from the summary. */
export const tabsOf = (type: ResourceType): ObjectTab[] => tabs.filter(({ appliesTo }) => appliesTo(type));
