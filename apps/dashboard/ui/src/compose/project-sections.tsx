import type { PersistentVolumeClaim } from '#api';
import { Age, Section, Status } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { type AccessRequest, type FeedSnapshot } from '../kubernetes';
import { RowTable } from '../operations';
import { Link, objectPath } from '../router';
import { ActionButton } from '../tools/actions/object-actions';
import { RequestError } from '../tools/common/request-error';
import { type ComposeService } from './projects';

const messages = defineMessages({
  en: {
    variables: 'Variables',
    service: 'Service',
    names: 'Names',
    actions: 'Actions',
    change: 'Change a variable',
    volumes: 'Volumes',
    claim: 'Claim',
    status: 'Status',
    size: 'Size',
    storageClass: 'Storage class',
    age: 'Age',
    jobs: 'Jobs',
    job: 'Job',
    started: 'Started',
    schedule: 'Schedule (UTC)',
  },
  zh: {
    variables: '变量',
    service: '服务',
    names: '名称',
    actions: '操作',
    change: '更改变量',
    volumes: '卷',
    claim: '卷声明',
    status: '状态',
    size: '大小',
    storageClass: '存储类',
    age: '存在时间',
    jobs: 'Job',
    job: 'Job',
    started: '开始时间',
    schedule: '计划（UTC）',
  },
});

interface VariablesProps {
  services: readonly ComposeService[];
  access: AccessRequest;
  onChange: (service: string, names: string[]) => void;
}

/** Only the names. The page never requests the Secrets that hold the values. */
export function VariablesSection({ services, access, onChange }: VariablesProps) {
  const t = useMessages(messages);
  return (
    <Section title={t.variables}>
      <RowTable
        rows={[...new Map(services.flatMap(({ variables }) => [...variables]))]}
        rowKey={([service]) => service}
        empty=""
        columns={[
          [t.service, ([service]) => service],
          [t.names, ([, names]) => names.join(', ')],
          [t.actions, (row) => <ActionButton label={t.change} access={access} run={() => onChange(...row)} />],
        ]}
      />
    </Section>
  );
}

export function VolumesSection({ claims: { items, error } }: { claims: FeedSnapshot<PersistentVolumeClaim> }) {
  const t = useMessages(messages);
  if (items.length === 0 && !error) return null;
  const showLink = ({ metadata: { namespace, name = '' } = {} }: PersistentVolumeClaim) => (
    <Link to={objectPath({ resource: 'persistentvolumeclaims', namespace, name })}>{name}</Link>
  );
  const showStatus = ({ metadata, status }: PersistentVolumeClaim) => (
    <Status>{metadata?.deletionTimestamp ? 'Terminating' : (status?.phase ?? 'Unknown')}</Status>
  );
  return (
    <Section title={t.volumes}>
      {error ? (
        <RequestError error={error} />
      ) : (
        <RowTable
          rows={items}
          rowKey={({ metadata }) => metadata?.name ?? ''}
          empty=""
          columns={[
            [t.claim, showLink],
            [t.status, showStatus],
            [t.size, ({ spec, status }) => (status?.capacity ?? spec?.resources?.requests)?.['storage']],
            [t.storageClass, ({ spec }) => spec?.storageClassName],
            [t.age, ({ metadata }) => <Age since={metadata?.creationTimestamp} />],
          ]}
        />
      )}
    </Section>
  );
}

/** The services that run once, such as migrations, and the scheduled ones with their last run. */
export function JobsSection({ services }: { services: readonly ComposeService[] }) {
  const t = useMessages(messages);
  const jobs = services.flatMap(({ job, workload, schedule }) => (job ? { ...job, workload, schedule } : []));
  if (jobs.length === 0) return null;
  return (
    <Section title={t.jobs}>
      <RowTable
        rows={jobs}
        rowKey={({ workload }) => workload.name}
        empty=""
        columns={[
          [t.job, ({ workload }) => <Link to={objectPath(workload)}>{workload.name}</Link>],
          [
            t.status,
            ({ state, failure }) => (
              <>
                <Status>{state}</Status> {failure}
              </>
            ),
          ],
          [t.schedule, ({ schedule }) => schedule],
          [t.started, ({ startedAt }) => <Age since={startedAt} />],
        ]}
      />
    </Section>
  );
}
