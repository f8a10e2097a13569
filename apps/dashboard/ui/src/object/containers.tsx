import { type Container, type ContainerStatus, type Pod } from '../api-types';
import { Age, PlainTable, Section, Status } from '../components';
import { type Tone, statusTone } from '../components/status-tone';
import { defineMessages, useMessages } from '../i18n';
import { type KubernetesObject } from '../kubernetes';
import { hasStaleStatus } from '../pod-status';
import { podSpecOf } from './references';

const messages = defineMessages({
  en: {
    title: 'Containers',
    name: 'Name',
    image: 'Image',
    state: 'State',
    restarts: 'Restarts',
    requests: 'Requests',
    limits: 'Limits',
    ports: 'Ports',
    init: 'starts before the others',
    last: (reason: string) => `last time: ${reason}`,
  },
  zh: {
    title: '容器',
    name: '名称',
    image: '镜像',
    state: '状态',
    restarts: '重启次数',
    requests: '请求',
    limits: '限制',
    ports: '端口',
    init: '先于其他容器启动',
    last: (reason) => `上次：${reason}`,
  },
});

interface StateDescription {
  text: string;
  tone: Tone;
  since?: string | undefined;
}

/** The containers of a pod with their state, or those that a workload will start. */
export function Containers({ object }: { object: KubernetesObject }) {
  const t = useMessages(messages);
  const podSpec = podSpecOf(object);
  if (!podSpec) return undefined;
  const { status } = object.kind === 'Pod' ? (object as Pod) : {};
  const statuses = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  const initial = podSpec.initContainers ?? [];
  return (
    <Section title={t.title}>
      <PlainTable columns={[t.name, ...(status ? [t.state, t.restarts] : []), t.image, t.requests, t.limits, t.ports]}>
        {[...initial, ...podSpec.containers].map((container) => (
          <ContainerRow
            key={container.name}
            container={container}
            isInitial={initial.includes(container)}
            hasStatus={status !== undefined}
            isStale={hasStaleStatus({ status })}
            status={statuses.find(({ name }) => name === container.name)}
          />
        ))}
      </PlainTable>
    </Section>
  );
}

interface ContainerRowProps {
  container: Container;
  isInitial: boolean;
  hasStatus: boolean;
  isStale: boolean;
  status: ContainerStatus | undefined;
}

const list = (resources: Record<string, unknown> = {}) =>
  Object.entries(resources)
    .map(([name, quantity]) => `${name} ${String(quantity)}`)
    .join(', ');

function ContainerRow({ container, isInitial, hasStatus, isStale, status }: ContainerRowProps) {
  const t = useMessages(messages);
  const { name, image, ports = [], resources } = container;
  const { text, tone, since } = describeState(status, isStale);
  const last = status?.lastState?.terminated;
  return (
    <tr>
      <td>
        {name}
        {isInitial && <div className="muted small">{t.init}</div>}
      </td>
      {hasStatus && (
        <td>
          <Status tone={tone}>{text}</Status> {since && <Age since={since} />}
          {last && <div className="muted small">{t.last(`${last.reason ?? ''} (${last.exitCode})`)}</div>}
        </td>
      )}
      {hasStatus && <td data-label={t.restarts}>{status?.restartCount ?? 0}</td>}
      <td className="prose mono">{image}</td>
      <td data-label={t.requests}>{list(resources?.requests)}</td>
      <td data-label={t.limits}>{list(resources?.limits)}</td>
      <td data-label={t.ports}>
        {ports.map(({ containerPort, protocol = 'TCP' }) => `${containerPort}/${protocol}`).join(', ')}
      </td>
    </tr>
  );
}

function describeState(status: ContainerStatus | undefined, isStale: boolean): StateDescription {
  const { running, terminated, waiting } = status?.state ?? {};
  if (running && isStale) return { text: 'Unknown', tone: 'danger' };
  if (running) {
    return {
      text: status?.ready ? 'Running' : 'NotReady',
      tone: status?.ready ? 'success' : 'progress',
      since: running.startedAt,
    };
  }
  if (terminated) {
    const text = terminated.reason ?? `ExitCode:${terminated.exitCode}`;
    return { text, tone: terminated.exitCode === 0 ? 'neutral' : 'danger', since: terminated.finishedAt };
  }
  const text = waiting?.reason ?? 'Waiting';
  return { text, tone: text === 'Waiting' ? 'progress' : statusTone(text) };
}
