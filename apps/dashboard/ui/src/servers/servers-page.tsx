import type { Disk, Machine } from '#servers-api';
import { type Node } from '../api-types';
import { ClusterCauses } from '../causes';
import { Section, Status } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { useCluster, useFeed } from '../kubernetes-react';
import { useServersList } from '../servers-api';
import { Meter } from '../overview/meter';
import { formatBytes } from '../quantity';
import { Link, objectPath } from '../router';
import { ObjectActions } from '../tools/actions/object-actions';
import { PolledPage } from './polled-page';

const messages = defineMessages({
  en: {
    title: 'Servers',
    server: 'Server',
    worker: 'Worker',
    node: 'Details of the node',
    cordoned: 'Cordoned',
    silent: 'Unknown: it does not respond',
    notReady: 'Not ready',
    failing: (name: string) => `${name}: not ready`,
    components: 'Components',
    data: 'Data disk',
    pool: 'Pool of replicated volumes',
    backups: 'Backups',
    store: 'Store',
    images: 'Images',
    containers: 'Containers',
    volumes: 'Local volumes',
    logs: 'Logs',
    used: 'Used',
    reserved: 'Reserved for volumes',
    other: 'Other files',
    full: (date: string) => `At the present rate, it is full on ${date}.`,
  },
  zh: {
    title: '服务器',
    server: '服务器',
    worker: '工作节点',
    node: '节点详情',
    cordoned: '已封锁',
    silent: '未知：没有响应',
    notReady: '未就绪',
    failing: (name) => `${name}：未就绪`,
    components: '组件',
    data: '数据盘',
    pool: '复制卷的存储池',
    backups: '备份',
    store: '集群存储',
    images: '镜像',
    containers: '容器',
    volumes: '本地卷',
    logs: '日志',
    used: '已用',
    reserved: '已为卷预留',
    other: '其他文件',
    full: (date) => `按当前速度，将于 ${date} 写满。`,
  },
});

const subjectKinds = new Set(['Node', 'Machine', 'Component', 'Cluster']);

export function ServersPage() {
  const t = useMessages(messages);
  return (
    <PolledPage
      title={t.title}
      list={useServersList('servers')}
      problems={<ClusterCauses isShown={({ object }) => subjectKinds.has(object.kind)} />}
    >
      {({ items }) => items.map((machine) => <MachineCard key={machine.name} {...machine} />)}
    </PolledPage>
  );
}

function MachineCard({ name, role, address, version, problem, isSilent, ...lastReport }: Machine) {
  const { components, disks } = isSilent ? { components: [], disks: [] } : lastReport;
  const t = useMessages(messages);
  const { discovery, feeds } = useCluster();
  const type = discovery.find('', 'nodes');
  const node = useFeed(type && feeds.objects<Node>(type, {}))?.items.find(({ metadata }) => metadata.name === name);
  return (
    <Section title={name}>
      <div className="stack section-note">
        <p>{[t[role], address, version, node?.spec?.unschedulable && t.cordoned].filter(Boolean).join(' · ')}</p>
        <Link to={objectPath({ resource: 'nodes', name })}>{t.node}</Link>
        {(isSilent || problem) && (
          <details>
            <summary>
              <Status tone="danger">{isSilent ? t.silent : t.notReady}</Status>
            </summary>
            <p className="plain-text">{problem}</p>
          </details>
        )}
        <div className="action-buttons" role="group" aria-label={t.components}>
          {components.map((one) => (
            <Status key={one.name} tone={one.problem ? 'danger' : 'success'}>
              {one.problem ? t.failing(one.name) : one.name}
            </Status>
          ))}
        </div>
        {type && node && <ObjectActions type={type} object={node} without="delete" />}
      </div>
      <div className="capacity">
        {disks.map((disk) => (
          <DiskUsage key={disk.name} {...disk} />
        ))}
      </div>
    </Section>
  );
}

function DiskUsage({ name, bytes, usedBytes, reservedBytes, uses, fullAt }: Disk) {
  const t = useMessages(messages);
  const other = Object.values(uses ?? {}).reduce((rest, size) => rest - size, usedBytes);
  const parts = { ...uses, ...(uses && other > 0 && { other }), ...(reservedBytes && { reserved: reservedBytes }) };
  return (
    <div>
      <h3>
        {t[name]} <span className="muted">{formatBytes(bytes)}</span>
      </h3>
      <Meter label={t.used} value={usedBytes} of={bytes} text={formatBytes(usedBytes)} kind="usage" />
      {Object.entries(parts).map(([use, size]) => (
        <Meter key={use} label={t[use as keyof typeof parts]} value={size} of={bytes} text={formatBytes(size)} />
      ))}
      {fullAt && <p>{t.full(new Date(fullAt).toLocaleDateString())}</p>}
    </div>
  );
}
