import { useState } from 'react';
import type { Release } from '#compose/releases';
import { findType, useRediscovery } from '../cluster';
import { Age, Check, Notice, Section, SelectField, Spinner, Status } from '../components';
import { useDashboardApi } from '../dashboard-api';
import { defineMessages, useMessages } from '../i18n';
import { type KubernetesObject } from '../kubernetes';
import { useCluster, useFeed } from '../kubernetes-react';
import { OperationDialog, RowTable } from '../operations';
import { type ProjectAddress, projectPath } from '../router';
import { usePageTitle } from '../router/page-title';
import { LogViewer } from '../tools';
import { ActionButton } from '../tools/actions/object-actions';
import { RequestError } from '../tools/common/request-error';
import { shortUserName } from '../user-name';
import { CancelDialog, VariableDialog } from './project-dialogs';
import { JobsSection, VariablesSection, VolumesSection } from './project-sections';
import { listHosts, projectLabel } from './projects';
import { ServiceTable, useProjects } from './projects-page';
import { ReleaseProgress } from './release-progress';
import { Commit, ReleaseStatus } from './release-status';
import {
  findLastFailure,
  formatRelease,
  isUnderWay,
  mergeReleases,
  readProjectName,
  releaseLabel,
  releaseResource,
  type ReleaseRow,
  sortReleases,
} from './releases';

const messages = defineMessages({
  en: {
    loading: 'Loading',
    gone: 'This project has no services',
    services: 'Services',
    all: 'All',
    domains: 'Domains',
    logs: 'Logs',
    releases: 'Releases',
    noReleases: 'No releases. Each nestor compose up on a remote cluster records one.',
    release: 'Release',
    age: 'Age',
    author: 'Author',
    status: 'Status',
    commit: 'Commit',
    images: 'Images',
    actions: 'Actions',
    restart: 'Restart',
    rollback: 'Roll back',
    returnTo: 'Roll back to this',
    reapply: 'Apply again',
    current: 'Current',
    jobs: 'Also roll back the services that run once, such as migrations',
  },
  zh: {
    loading: '正在加载',
    gone: '此项目没有服务',
    services: '服务',
    all: '全部',
    domains: '域名',
    logs: '日志',
    releases: '发布',
    noReleases: '没有发布。每次在远程集群上运行 nestor compose up 都会记录一次发布。',
    release: '发布',
    age: '存在时间',
    author: '作者',
    status: '状态',
    commit: '提交',
    images: '镜像',
    actions: '操作',
    restart: '重启',
    rollback: '回滚',
    returnTo: '回滚到此发布',
    reapply: '重新应用',
    current: '当前',
    jobs: '同时回滚只运行一次的服务，例如数据库迁移',
  },
});

type OpenDialog =
  | { action: 'restart' | 'rollback'; release?: number; jobs?: boolean; service?: string }
  | { action: 'set-variable'; service: string; names: string[] }
  | { action: 'cancel'; release: Release };

/** One project of `nestor compose`. */
export function ProjectPage({ namespace, name }: ProjectAddress) {
  const t = useMessages(messages);
  usePageTitle(`${name} · Compose`);
  const client = useDashboardApi();
  const { discovery, feeds } = useCluster();
  const rediscover = useRediscovery();
  const [open, setOpen] = useState<OpenDialog>();
  const select = (resource: string, label: string) => {
    const type = findType(discovery, resource);
    return type && feeds.objects(type, { namespace, labelSelector: `${label}=${name}` });
  };
  const found = useProjects({ namespace, labelSelector: `${projectLabel}=${name}` });
  const records = useFeed(select('configmaps', releaseLabel));
  const ingresses = useFeed(select('ingresses.networking.k8s.io', projectLabel));
  const claims = useFeed(select('persistentvolumeclaims', projectLabel));
  const releaseType = findType(discovery, releaseResource);
  const releaseFeed = useFeed(releaseType && feeds.objects<Release & KubernetesObject>(releaseType, { namespace }));
  // A user who may not read Releases still sees the records.
  const releaseError = releaseFeed?.phase === 'failed' ? undefined : releaseFeed?.error;
  const error = found.error ?? records?.error ?? ingresses?.error ?? releaseError;
  if (error && !open)
    return (
      <div className="object-page">
        <h1>{name}</h1>
        <RequestError error={error} />
      </div>
    );
  const isLoading = found.isLoading || records?.phase === 'loading' || releaseFeed?.phase === 'loading';
  if (isLoading && !open) return <Spinner label={t.loading} isPage />;

  const [services] = found.projects.values();
  const hosts = listHosts(ingresses?.items ?? []);
  const releases = sortReleases(releaseFeed?.items.filter((one) => readProjectName(one) === name) ?? []);
  const rows = mergeReleases(records?.items ?? [], releases);
  const failure = findLastFailure(releases);
  // The engine changes variables only in a project that has a release to return to.
  const hasDeployedRecord = rows.some(({ hasRecord, phase }) => hasRecord && phase === 'Deployed');
  const showStatus = (row: ReleaseRow) =>
    services && row.isCurrent ? <Status tone="success">{t.current}</Status> : <ReleaseStatus release={row} />;
  const project = { namespace, name };
  const close = (): void => {
    setOpen(undefined);
    // A cluster's first Release installs the resource.
    if (releaseType === undefined) void rediscover();
  };
  const access = { verb: 'update', group: 'apps', resource: 'deployments', namespace };
  // The logs are those of a Service that selects all pods of the project.
  const serviceType = findType(discovery, 'services');
  const allPods = { metadata: { namespace, name }, spec: { selector: { [projectLabel]: name } } };
  return (
    <div className="object-page">
      <div className="page-header">
        <h1>{name}</h1>
        <span className="muted">{namespace}</span>
        <span className="spacer" />
        {services && <ActionButton label={t.restart} access={access} run={() => setOpen({ action: 'restart' })} />}
      </div>
      {releases.filter(isUnderWay).map((release) => (
        <ReleaseProgress
          key={release.metadata?.uid}
          release={release}
          onCancel={() => setOpen({ action: 'cancel', release })}
        />
      ))}
      {failure?.isResolved === false && <ReleaseProgress release={failure.release} />}
      <Section title={t.services}>
        {services ? <ServiceTable services={services} /> : <Notice kind="empty" title={t.gone} />}
      </Section>
      {hosts.length > 0 && (
        <Section title={t.domains}>
          {hosts.map((host) => (
            <p key={host} className="section-note">
              <a href={`https://${host}`}>{host}</a>
            </p>
          ))}
        </Section>
      )}
      <Section title={t.releases}>
        <RowTable
          rows={rows}
          rowKey={({ key }) => key}
          empty={t.noReleases}
          columns={[
            [t.release, formatRelease],
            [t.age, ({ time }) => <Age since={time} />],
            [t.author, ({ author }) => shortUserName(author)],
            [t.commit, ({ git }) => <Commit git={git} />],
            [t.status, showStatus],
            [t.images, ({ images }) => images.split('\n').map((line) => <div key={line}>{line}</div>)],
            [
              t.actions,
              ({ number, hasRecord, isCurrent }) =>
                hasRecord && (
                  <ActionButton
                    label={isCurrent ? t.reapply : t.returnTo}
                    access={access}
                    run={() => setOpen({ action: 'rollback', release: number, jobs: true })}
                  />
                ),
            ],
          ]}
        />
      </Section>
      {failure?.isResolved && <ReleaseProgress release={failure.release} />}
      {services && hasDeployedRecord && (
        <VariablesSection
          services={services}
          access={access}
          onChange={(service, names) => setOpen({ action: 'set-variable', service, names })}
        />
      )}
      {claims && <VolumesSection claims={claims} />}
      {services && <JobsSection services={services} />}
      {services && serviceType && (
        <Section title={t.logs}>
          <div className="section-note">
            <LogViewer type={serviceType} object={allPods} />
          </div>
        </Section>
      )}
      {open?.action === 'set-variable' && (
        <VariableDialog project={project} service={open.service} names={open.names} onClose={close} />
      )}
      {open?.action === 'cancel' && <CancelDialog project={project} release={open.release} onClose={close} />}
      {(open?.action === 'restart' || open?.action === 'rollback') && (
        <OperationDialog
          title={`${t[open.action]} ${name}`}
          submit={t[open.action]}
          client={client}
          path={`${projectPath(project)}/${open.action}`}
          body={{ release: open.release, jobs: open.jobs, service: open.service || undefined }}
          hasPlan
          plansAtOnce
          confirmName={open.action === 'rollback' ? name : undefined}
          onClose={close}
        >
          {open.jobs !== undefined && (
            <Check label={t.jobs} isChecked={open.jobs} onChange={(jobs) => setOpen({ ...open, jobs })} />
          )}
          {open.action === 'restart' && (
            <SelectField
              label={t.services}
              onChange={(service) => setOpen({ ...open, service })}
              value={open.service ?? ''}
            >
              <option value="">{t.all}</option>
              {services?.map((one) => (
                <option key={one.name}>{one.name}</option>
              ))}
            </SelectField>
          )}
        </OperationDialog>
      )}
    </div>
  );
}
