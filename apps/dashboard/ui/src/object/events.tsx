import { type ClusterEvent } from '../api-types';
import { Age, PlainTable, Section, Status } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { type KubernetesObject } from '../kubernetes';
import { useCluster, useFeed } from '../kubernetes-react';

const messages = defineMessages({
  en: {
    title: 'Events',
    loading: 'Loading',
    none: 'Nothing happened within the last hour.',
    forbidden: 'You may not see events here.',
    reason: 'Reason',
    message: 'Message',
    count: 'Count',
    last: 'Last seen',
  },
  zh: {
    title: '事件',
    loading: '正在加载',
    none: '最近一小时内没有事件。',
    forbidden: '您无权查看此处的事件。',
    reason: '原因',
    message: '消息',
    count: '次数',
    last: '最近出现',
  },
});

const shownEvents = 30;

/** Events have one of several times, depending on who reported them. */
const timeOf = ({ series, lastTimestamp, eventTime, metadata }: ClusterEvent) =>
  series?.lastObservedTime ?? lastTimestamp ?? eventTime ?? metadata.creationTimestamp ?? '';

export function Events({ object }: { object: KubernetesObject }) {
  const t = useMessages(messages);
  const { discovery, feeds } = useCluster();
  const { namespace, name } = object.metadata;
  const fieldSelector = `involvedObject.kind=${object.kind},involvedObject.name=${name}`;
  const type = discovery.find('', 'events');
  const feed = useFeed(type && feeds.objects<ClusterEvent>(type, { namespace, fieldSelector }));
  const events = [...(feed?.items ?? [])].sort((a, b) => (timeOf(a) < timeOf(b) ? 1 : -1)).slice(0, shownEvents);
  const whyEmpty = (): string => {
    if (feed?.error) return feed.error.code === 403 ? t.forbidden : feed.error.message;
    return feed?.phase === 'loading' ? t.loading : t.none;
  };
  return (
    <Section title={t.title}>
      {events.length === 0 ? (
        <p className="section-note muted">{whyEmpty()}</p>
      ) : (
        <PlainTable columns={[t.reason, t.message, t.count, t.last]}>
          {events.map((event) => (
            <tr key={event.metadata.uid}>
              <td>
                <Status tone={event.type === 'Warning' ? 'progress' : 'neutral'}>{event.reason ?? ''}</Status>
              </td>
              <td className="prose">{event.message}</td>
              <td data-label={t.count}>{event.series?.count ?? event.count ?? 1}</td>
              <td>
                <Age since={timeOf(event)} />
              </td>
            </tr>
          ))}
        </PlainTable>
      )}
    </Section>
  );
}
