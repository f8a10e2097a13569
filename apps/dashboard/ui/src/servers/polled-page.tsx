import { type ReactNode } from 'react';
import { Notice, Spinner } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { hasFailedWith } from '../servers-api';
import { usePageTitle } from '../router/page-title';
import { RequestError } from '../tools/common/request-error';
import { type Polled } from '../use-polled';

const messages = defineMessages({
  en: {
    loading: 'Loading',
    noServers: 'This page needs a cluster that was created with nestor server init',
    outdated: 'What follows is the last known state.',
  },
  zh: {
    loading: '正在加载',
    noServers: '此页面需要由 nestor server init 创建的集群',
    outdated: '以下是最后已知的状态。',
  },
});

interface PolledPageProps<T> {
  title: string;
  list: Polled<T>;
  /** Shown also if the list cannot be read, since a problem may explain that. */
  problems: ReactNode;
  children: (value: T) => ReactNode;
}

/** After an error the content stays, without its colours, so that an open dialog goes on. */
export function PolledPage<T>({ title, list, problems, children }: PolledPageProps<T>) {
  const t = useMessages(messages);
  usePageTitle(title);
  const { value, error } = list;
  return (
    <div className="object-page">
      <h1>{title}</h1>
      {problems}
      {hasFailedWith(list, 404) ? <Notice kind="empty" title={t.noServers} /> : error && <RequestError error={error} />}
      {!value && !error && <Spinner label={t.loading} isPage />}
      {value && error && <p>{t.outdated}</p>}
      {value && <div className={error ? 'stack outdated' : 'stack'}>{children(value)}</div>}
    </div>
  );
}
