import { useState } from 'react';
import type * as api from '#api';
import { findType } from '../cluster';
import { Age, Check, Notice, Section, SelectField, Spinner, Status } from '../components';
import { useDashboardApi } from '../dashboard-api';
import { defineMessages, useMessages } from '../i18n';
import { useCluster, useFeed } from '../kubernetes-react';
import { OperationDialog, RowTable } from '../operations';
import { type ProjectAddress, projectPath } from '../router';
import { usePageTitle } from '../router/page-title';
import { LogViewer } from '../tools';
import { ActionButton } from '../tools/actions/object-actions';
import { RequestError } from '../tools/common/request-error';
import { shortUserName } from '../user-name';
import { projectLabel } from './projects';
import { ServiceTable, useProjects } from './projects-page';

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
    deployed: 'Deployed',
    failed: 'Failed',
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
    deployed: '已部署',
    failed: '失败',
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

/** One project of `nestor compose`. */
export function ProjectPage({ namespace, name }: ProjectAddress) {
  const t = useMessages(messages);
  usePageTitle(`${name} · Compose`);
  const client = useDashboardApi();
  const { discovery, feeds } = useCluster();
  const [open, setOpen] = useState<{
    action: 'restart' | 'rollback';
    release?: number;
    jobs?: boolean;
    service?: string;
  }>();
  const select = (resource: string, label: string) => {
    const type = findType(discovery, resource);
    return type && feeds.objects(type, { namespace, labelSelector: `${label}=${name}` });
  };
  const found = useProjects({ namespace, labelSelector: `${projectLabel}=${name}` });
  const records = useFeed(select('configmaps', 'compose.nestor.dev/release-of'));
  const ingresses = useFeed(select('ingresses.networking.k8s.io', projectLabel));
  const error = found.error ?? records?.error ?? ingresses?.error;
  if (error && !open)
    return (
      <div className="object-page">
        <h1>{name}</h1>
        <RequestError error={error} />
      </div>
    );
  if (found.isLoading || records?.phase === 'loading') return <Spinner label={t.loading} isPage />;

  const [services] = found.projects.values();
  const hosts = (ingresses?.items ?? []).flatMap(({ spec }: api.Ingress) => spec?.tls?.[0]?.hosts ?? []);
  const releases = (records?.items ?? []).map(({ data = {} }: api.ConfigMap) => data);
  releases.sort((a, b) => Number(b['number']) - Number(a['number']));
  const latest = releases[0]?.['number'];
  const showStatus = ({ number, status }: Record<string, string>) => {
    if (status === 'failed') return <Status tone="danger">{t.failed}</Status>;
    return services && number === latest ? <Status tone="success">{t.current}</Status> : t.deployed;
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
          rows={releases}
          rowKey={({ number = '' }) => number}
          empty={t.noReleases}
          columns={[
            [t.release, ({ number, command }) => `#${number} ${command}`],
            [t.age, ({ time }) => <Age since={time} />],
            [t.author, ({ author = '' }) => shortUserName(author)],
            [t.status, showStatus],
            [t.images, ({ images }) => images?.split('\n').map((line) => <div key={line}>{line}</div>)],
            [
              t.actions,
              ({ number }) => (
                <ActionButton
                  label={number === latest ? t.reapply : t.returnTo}
                  access={access}
                  run={() => setOpen({ action: 'rollback', release: Number(number), jobs: true })}
                />
              ),
            ],
          ]}
        />
      </Section>
      {services && serviceType && (
        <Section title={t.logs}>
          <div className="section-note">
            <LogViewer type={serviceType} object={allPods} />
          </div>
        </Section>
      )}
      {open && (
        <OperationDialog
          title={`${t[open.action]} ${name}`}
          submit={t[open.action]}
          client={client}
          path={`${projectPath({ namespace, name })}/${open.action}`}
          body={{ release: open.release, jobs: open.jobs, service: open.service || undefined }}
          hasPlan
          plansAtOnce
          confirmName={open.action === 'rollback' ? name : undefined}
          onClose={() => setOpen(undefined)}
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
