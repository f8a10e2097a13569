import { useState } from 'react';
import type { AcmeStatus } from '#acme';
import { useCauses } from '../causes';
import { useNamespace } from '../cluster';
import { Spinner, Status } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { useCluster } from '../kubernetes-react';
import { RowTable } from '../operations';
import { Link, objectPath } from '../router';
import { usePageTitle } from '../router/page-title';
import { ActionButton } from '../tools/actions/object-actions';
import { RequestError } from '../tools/common/request-error';
import { usePolled } from '../use-polled';
import { type Domain, loadDomains, loadRecords, recordsPath } from './domains';

const messages = defineMessages({
  en: {
    title: 'Domains',
    loading: 'Loading',
    none: 'No domains',
    domain: 'Domain',
    owner: 'Owner',
    team: (name: string) => `Team ${name}`,
    route: 'Route',
    certificate: 'Certificate',
    problem: 'Problem',
    unknown: 'Unknown',
    pending: 'Not issued yet',
    valid: (date: string) => `Valid until ${date}`,
    expired: (date: string) => `Expired on ${date}`,
    retry: 'Retry',
  },
  zh: {
    title: '域名',
    loading: '正在加载',
    none: '没有域名',
    domain: '域名',
    owner: '所有者',
    team: (name: string) => `团队 ${name}`,
    route: '路由',
    certificate: '证书',
    problem: '问题',
    unknown: '未知',
    pending: '尚未签发',
    valid: (date: string) => `有效期至 ${date}`,
    expired: (date: string) => `已于 ${date} 过期`,
    retry: '重试',
  },
});

/** Certificates are known from their AcmeCertificates, so the page reads no Secret. */
export function DomainsPage() {
  const t = useMessages(messages);
  usePageTitle(t.title);
  const cluster = useCluster();
  const namespace = useNamespace();
  const domains = usePolled((signal) => loadDomains(cluster, signal), [cluster]);
  const shown = domains.value?.filter(({ source }) => namespace === undefined || source.namespace === namespace);
  const ownNames = [...new Set(shown?.flatMap(({ team, record }) => (team && record) || []))];
  const records = usePolled((signal) => loadRecords(cluster, ownNames, signal), [cluster, ownNames.join()]);
  const causes = useCauses({ namespace });
  const findCause = ({ kind, source }: Domain) =>
    causes.value?.items.find(({ object, affected }) =>
      [object, ...affected].some(
        (one) => one.kind === kind && one.namespace === source.namespace && one.name === source.name,
      ),
    );
  const rows = shown
    ?.map((domain) => ({ ...domain, status: records.value?.get(domain.record) }))
    .sort((a, b) => Number(!a.status?.problem) - Number(!b.status?.problem) || a.host.localeCompare(b.host));
  const error = domains.error ?? records.error ?? causes.error;
  return (
    <div className="object-page">
      <h1>{t.title}</h1>
      {error ? <RequestError error={error} /> : !rows && <Spinner label={t.loading} isPage />}
      {rows && (
        <div className="card section">
          <RowTable
            rows={rows}
            rowKey={({ host, source, targets }) => [host, objectPath(source), targets].join()}
            empty={t.none}
            columns={[
              [t.domain, ({ host, source }) => <Link to={objectPath(source)}>{host}</Link>],
              [t.owner, ({ team, source }) => (team ? t.team(team) : source.namespace)],
              [t.route, ({ targets }) => targets.join(', ')],
              [t.certificate, ({ record, status }) => (record ? records.value && <Expiry status={status} /> : '–')],
              [
                t.problem,
                (row) =>
                  row.status?.problem ? (
                    <Failure key={row.status.failure?.retryAt} {...row} {...row.status} />
                  ) : (
                    findCause(row)?.summary
                  ),
              ],
            ]}
          />
        </div>
      )}
    </div>
  );
}

function Expiry({ status }: { status: AcmeStatus | undefined }) {
  const t = useMessages(messages);
  if (status === undefined) return <span className="muted">{t.unknown}</span>;
  if (status.certificate === undefined) return <Status tone="progress">{t.pending}</Status>;
  const { notAfter, renewAt } = status.certificate;
  const date = notAfter.slice(0, 10);
  if (Date.parse(notAfter) < Date.now()) return <Status tone="danger">{t.expired(date)}</Status>;
  return (
    <Status tone={status.problem || Date.parse(renewAt) < Date.now() ? 'progress' : 'success'}>{t.valid(date)}</Status>
  );
}

/** Deleting the record ends the pause before the next order. The button is busy until the page has the new record. */
function Failure({ record: name = '', problem, failure }: Domain & AcmeStatus) {
  const t = useMessages(messages);
  const { client } = useCluster();
  const [state, setState] = useState<'retrying' | Error>();
  const retry = () => {
    setState('retrying');
    client.request('DELETE', `${recordsPath}/${name}`).catch(setState);
  };
  const access = { verb: 'delete', group: 'ingress.nestor.dev', resource: 'acmecertificates', name };
  return (
    <div>
      <p>{problem}</p>
      {failure && <ActionButton label={t.retry} access={access} isBusy={state === 'retrying'} run={retry} />}
      {state instanceof Error && <RequestError error={state} />}
    </div>
  );
}
