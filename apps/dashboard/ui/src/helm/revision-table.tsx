import { useState } from 'react';
import { Age, Button, Notice, PlainTable, Spinner, Status, type Tone } from '../components';
import { useMessages } from '../i18n';
import { type FeedSnapshot } from '../kubernetes';
import { Link, releasePath } from '../router';
import { RequestError } from '../tools/common/request-error';
import { messages } from './messages';
import { chartName, type Revision } from './release';
import { useRelease } from './use-releases';

/** Each row reads a Secret of up to 1 MiB. */
const pageSize = 25;

const tones: Partial<Record<string, Tone>> = {
  deployed: 'success',
  failed: 'danger',
  superseded: 'neutral',
  uninstalled: 'neutral',
};

export function RevisionStatus({ revision: { status } }: { revision: Revision }) {
  return <Status tone={tones[status] ?? 'progress'}>{status}</Status>;
}

/** Says why there are no revisions to show. */
export function NoRevisions({ feed, title }: { feed: FeedSnapshot<unknown> | undefined; title: string }) {
  const t = useMessages(messages);
  if (feed?.phase === 'loading') return <Spinner label={t.loading} isPage />;
  if (!feed?.error) return <Notice kind="empty" title={title} />;
  if (feed.error.code !== 403) return <RequestError error={feed.error} />;
  return (
    <Notice kind="forbidden" title={t.forbidden}>
      {t.forbiddenDetail}
    </Notice>
  );
}

interface RevisionTableProps {
  revisions: readonly Revision[];
  /** The revisions belong to one release, as in `helm history`. Otherwise the columns are those of `helm list`. */
  isHistory?: boolean;
}

export function RevisionTable({ revisions, isHistory = false }: RevisionTableProps) {
  const t = useMessages(messages);
  const [count, setCount] = useState(pageSize);
  const identity = isHistory ? [] : [t.name, t.namespace];
  return (
    <div className="card section">
      <PlainTable columns={[...identity, t.revision, t.status, t.chart, t.appVersion, t.updated, t.description]}>
        {revisions.slice(0, count).map((revision) => (
          <RevisionRow key={revision.secret.metadata.uid} revision={revision} isHistory={isHistory} />
        ))}
      </PlainTable>
      {revisions.length > count && (
        <p className="section-note">
          <Button onClick={() => setCount(count + pageSize)}>{t.more}</Button>
        </p>
      )}
    </div>
  );
}

function RevisionRow({ revision, isHistory }: { revision: Revision; isHistory: boolean }) {
  const t = useMessages(messages);
  const { namespace, name, number, secret } = revision;
  const { value: release, error } = useRelease(revision);
  const valuesPath = `${releasePath({ namespace, name, tab: 'values' })}?revision=${number}`;
  return (
    <tr>
      {!isHistory && (
        <>
          <td>
            <Link to={releasePath({ namespace, name })}>{name}</Link>
          </td>
          <td>{namespace}</td>
        </>
      )}
      <td>{isHistory ? <Link to={valuesPath}>{`${t.revision} ${number}`}</Link> : `#${number}`}</td>
      <td>
        <RevisionStatus revision={revision} />
      </td>
      <td>{release && chartName(release)}</td>
      <td data-label={t.appVersion}>{release?.chart?.metadata?.appVersion}</td>
      <td>
        <Age since={release?.info?.last_deployed ?? secret.metadata.creationTimestamp} />
      </td>
      <td className="prose">{error ? t.unreadable(error.message) : release?.info?.description}</td>
    </tr>
  );
}
