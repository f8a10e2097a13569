import { type FormEvent, useState } from 'react';
import { type Pod } from '../api-types';
import { Button, Notice, PlainTable, Section, Spinner, TextField } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { type KubernetesObject, type ResourceType } from '../kubernetes';
import { useCluster, useFeed } from '../kubernetes-react';
import { Link, objectPath } from '../router';
import { usePageTitle } from '../router/page-title';
import { useSession } from '../session';
import { podsOf } from '../tools/common/pods-of';
import { RequestError } from '../tools/common/request-error';
import { choosePod, portsOf } from './ports';
import { type PortForward, type PortForwards, usePortForwards } from './use-port-forwards';

const messages = defineMessages({
  en: {
    title: 'Forwarded ports',
    loading: 'Loading',
    none: 'No port is forwarded. Pods, Services and workloads have a tab for that.',
    noPod: 'No pod is running',
    start: (pod: string) => `Forward a port of ${pod}`,
    forwardPort: (port: string) => `Forward ${port}`,
    otherPort: 'Port of the pod',
    forward: 'Forward',
    stop: 'Stop',
    address: 'Address',
    target: 'Pod and port',
    action: 'Action',
    scope: 'The link opens HTTP and WebSocket servers, in this browser only. For other protocols, run',
    unavailable: 'Your browser can reach only one port of this dashboard. To forward a port, run',
  },
  zh: {
    title: '端口转发',
    loading: '正在加载',
    none: '没有转发的端口。可在 Pod、Service 和工作负载的页面上开始转发。',
    noPod: '没有正在运行的 Pod',
    start: (pod) => `转发 ${pod} 的端口`,
    forwardPort: (port) => `转发 ${port}`,
    otherPort: 'Pod 的端口',
    forward: '转发',
    stop: '停止',
    address: '地址',
    target: 'Pod 和端口',
    action: '操作',
    scope: '此链接可打开 HTTP 和 WebSocket 服务，且仅在此浏览器中有效。其他协议请运行',
    unavailable: '浏览器只能访问此仪表板的一个端口。如需转发端口，请运行',
  },
});

/** All forwarded ports of the session. */
export function PortForwardsPage() {
  const t = useMessages(messages);
  usePageTitle(t.title);
  const forwards = usePortForwards();
  return (
    <div className="object-page">
      <h1>{t.title}</h1>
      {forwards.error && <RequestError error={forwards.error} />}
      {!forwards.items && !forwards.error && <Spinner label={t.loading} isPage />}
      {forwards.items?.length === 0 && <Notice kind="empty" title={t.none} />}
      {!!forwards.items?.length && (
        <div className="card section">
          <ForwardTable items={forwards.items} stop={forwards.stop} />
        </div>
      )}
    </div>
  );
}

/** Forwards ports of a pod, or of one pod of a Service or workload, as kubectl does. */
export function PortForwardTab({ type, object }: { type: ResourceType; object: KubernetesObject }) {
  const t = useMessages(messages);
  const { discovery, feeds } = useCluster();
  const podType = discovery.find('', 'pods');
  const selection = podsOf(type, object);
  const pods = useFeed(podType && selection && feeds.objects<Pod>(podType, selection));
  const forwards = usePortForwards();
  if (pods?.phase === 'loading') return <Spinner label={t.loading} isPage />;
  if (pods?.error && pods.items.length === 0) return <RequestError error={pods.error} />;

  const pod = choosePod(pods?.items ?? []);
  const names = new Set(pods?.items.map(({ metadata }) => metadata.name));
  const open = forwards.items?.filter((each) => each.namespace === object.metadata.namespace && names.has(each.pod));
  return (
    <div className="summary">
      {pod ? <StartForward {...{ type, object, pod, forwards }} /> : <Notice kind="empty" title={t.noPod} />}
      {forwards.error && <RequestError error={forwards.error} />}
      {!!open?.length && (
        <Section title={t.title}>
          <ForwardTable items={open} stop={forwards.stop} />
        </Section>
      )}
    </div>
  );
}

interface StartForwardProps {
  type: ResourceType;
  object: KubernetesObject;
  pod: Pod;
  forwards: PortForwards;
}

function StartForward({ type, object, pod, forwards }: StartForwardProps) {
  const t = useMessages(messages);
  const { forwardsPorts } = useSession().session;
  const [typed, setTyped] = useState('');
  const { namespace = '', name = '' } = pod.metadata;
  const ports = portsOf(object, pod);
  const start = (port: number) => forwards.isBusy || forwards.start({ namespace, pod: name, port });
  const submit = (event: FormEvent) => {
    event.preventDefault();
    start(Number(typed));
  };
  const command = `kubectl port-forward -n ${namespace} ${type.singular}/${object.metadata.name} :${ports[0]?.port ?? 80}`;
  if (!forwardsPorts)
    return (
      <Notice kind="info">
        {t.unavailable} <code>{command}</code>
      </Notice>
    );
  return (
    <Section title={t.start(name)}>
      <div className="stack section-note">
        <div className="action-buttons">
          {ports.map(({ name: portName, port, podPort }, index) => (
            <Button key={index} kind="primary" onClick={() => start(podPort)}>
              {t.forwardPort(portName ? `${port} (${portName})` : String(port))}
            </Button>
          ))}
        </div>
        <form className="inline-form" onSubmit={submit}>
          <TextField
            label={t.otherPort}
            type="number"
            min={1}
            max={65_535}
            required
            value={typed}
            onChange={setTyped}
          />
          <Button type="submit" isBusy={forwards.isBusy}>
            {t.forward}
          </Button>
        </form>
        <p className="muted small">
          {t.scope} <code>{command}</code>
        </p>
      </div>
    </Section>
  );
}

const urlOf = ({ localPort }: PortForward) => `https://${location.hostname}:${localPort}/`;

function ForwardTable({ items, stop }: { items: readonly PortForward[]; stop: PortForwards['stop'] }) {
  const t = useMessages(messages);
  return (
    <PlainTable variant="with-buttons" columns={[t.address, t.target, t.action]}>
      {items.map((forward) => (
        <tr key={forward.localPort}>
          <td>
            <a href={urlOf(forward)} target="_blank" rel="noopener noreferrer">
              {urlOf(forward)}
            </a>
          </td>
          <td>
            <Link to={objectPath({ resource: 'pods', namespace: forward.namespace, name: forward.pod })}>
              {`${forward.namespace}/${forward.pod}:${forward.port}`}
            </Link>
          </td>
          <td>
            <Button onClick={() => stop(forward)}>{t.stop}</Button>
          </td>
        </tr>
      ))}
    </PlainTable>
  );
}
