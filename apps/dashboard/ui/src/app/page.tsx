import { Suspense } from 'react';
import { OutageNotice } from '../causes';
import { CreatePage } from '../create';
import { Notice, onDemand, Spinner } from '../components';
import { HistoryPage } from '../history';
import { ProjectsCard } from '../compose/projects-card';
import { defineMessages, useMessages } from '../i18n';
import { LogSearchPage } from '../log-search';
import { OverviewPage } from '../overview';
import { KindsPage, ListPage } from '../resource-list';
import { parsePath, useLocation } from '../router';

const messages = defineMessages({
  en: { notFound: 'This page does not exist', loading: 'Loading' },
  zh: { notFound: '页面不存在', loading: '正在加载' },
});

const ObjectPage = onDemand(async () => (await import('../object')).ObjectPage);
const ControlPlanePage = onDemand(async () => (await import('../control-plane/control-plane-page')).ControlPlanePage);
const ServersPage = onDemand(async () => (await import('../servers/servers-page')).ServersPage);
const BackupsPage = onDemand(async () => (await import('../servers/backups-page')).BackupsPage);
const VolumesPage = onDemand(async () => (await import('../servers/volumes-page')).VolumesPage);
const DomainsPage = onDemand(async () => (await import('../teams/domains-page')).DomainsPage);
const TeamsPage = onDemand(async () => (await import('../teams/teams-page')).TeamsPage);
const MapPage = onDemand(async () => (await import('../map/map-page')).MapPage);
const ProjectsPage = onDemand(async () => (await import('../compose/projects-page')).ProjectsPage);
const ProjectPage = onDemand(async () => (await import('../compose/project-page')).ProjectPage);
const ReleasesPage = onDemand(async () => (await import('../helm/releases-page')).ReleasesPage);
const ReleasePage = onDemand(async () => (await import('../helm/release-page')).ReleasePage);
const PortForwardsPage = onDemand(async () => (await import('../port-forwards/port-forwards')).PortForwardsPage);

/** The page of the present address. */
export function Page() {
  const t = useMessages(messages);
  const { page } = parsePath(useLocation().path);
  // These pages show an outage among their problems.
  const showsOutages = page === 'overview' || page === 'sign-in' || page === 'control-plane';
  return (
    <>
      {!showsOutages && <OutageNotice />}
      <Suspense fallback={<Spinner label={t.loading} isPage />}>
        <RoutedPage />
      </Suspense>
    </>
  );
}

function RoutedPage() {
  const t = useMessages(messages);
  const { path } = useLocation();
  const route = parsePath(path);
  switch (route.page) {
    case 'overview':
    case 'sign-in':
      return <OverviewPage ProjectsCard={ProjectsCard} />;
    case 'list':
      return <ListPage resource={route.resource} />;
    case 'object':
      return <ObjectPage {...route} />;
    case 'kinds':
      return <KindsPage />;
    case 'create':
      return <CreatePage />;
    case 'logs':
      return <LogSearchPage />;
    case 'history':
      return <HistoryPage />;
    case 'control-plane':
      return <ControlPlanePage />;
    case 'servers':
      return <ServersPage />;
    case 'backups':
      return <BackupsPage />;
    case 'volumes':
      return <VolumesPage />;
    case 'domains':
      return <DomainsPage />;
    case 'teams':
      return <TeamsPage />;
    case 'map':
      return <MapPage />;
    case 'compose':
      return <ProjectsPage />;
    case 'project':
      return <ProjectPage key={path} {...route} />;
    case 'releases':
      return <ReleasesPage />;
    case 'release':
      return <ReleasePage {...route} />;
    case 'port-forwards':
      return <PortForwardsPage />;
    default:
      return <Notice kind="empty" title={t.notFound} />;
  }
}
