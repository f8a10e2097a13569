import type { JobStatus, PodStatus } from '#api';
import { type ProjectSources, summarizeProjects } from './project-summary';
import { projectLabel } from './projects';
import { releaseLabel } from './releases';

const container = { name: 'main', image: 'web', imageID: '', restartCount: 0, ready: false };
const exited = (exitCode: number) => ({ containerStatuses: [{ ...container, state: { terminated: { exitCode } } }] });
const ended = (type: string) => ({ conditions: [{ type, status: 'True' }] });
/** The status of the service's pod, and of its Job if it runs once. */
const services: Record<string, { pod?: PodStatus; job?: JobStatus; annotations?: Record<string, string> }> = {
  ready: { pod: { conditions: [{ type: 'Ready', status: 'True' }] } },
  silent: {
    pod: { conditions: [{ type: 'Ready', status: 'False' }], containerStatuses: [{ ...container, ready: true }] },
  },
  starting: { pod: {} },
  crashed: { pod: exited(1) },
  exited: { pod: exited(0) },
  podless: {},
  migrated: { job: ended('Complete') },
  unmigrated: { job: ended('Failed') },
  stopped: { job: ended('Failed'), annotations: { 'compose.nestor.dev/stopped': '' } },
  withdrawn: { job: ended('Failed'), annotations: { 'compose.nestor.dev/withdrawn': 'true' } },
};

function summarize(names: string[], more: Partial<ProjectSources> = {}) {
  const metadata = (name: string) => ({
    namespace: 'shop',
    name,
    annotations: services[name]?.annotations,
    labels: { [projectLabel]: 'shop', 'compose.nestor.dev/service': name },
  });
  return summarizeProjects({
    workloads: names.map((name) => ({
      resource: services[name]?.job ? 'jobs.batch' : 'deployments.apps',
      object: { metadata: metadata(name), status: services[name]?.job },
    })),
    pods: names.flatMap((name) =>
      services[name]?.pod ? { metadata: metadata(name), status: services[name].pod } : [],
    ),
    ingresses: [],
    records: [],
    releases: [],
    isOutdated: false,
    ...more,
  });
}

it.each([
  [['ready', 'migrated'], 'Running', []],
  [['migrated'], 'Completed', []],
  [['ready', 'silent'], 'Unknown', ['silent']],
  [['ready', 'starting'], 'Pending', ['starting']],
  [['ready', 'starting', 'crashed'], 'Failing', ['crashed']],
  [['ready', 'unmigrated'], 'Failing', ['unmigrated']],
  [['ready', 'exited', 'podless'], 'PartlyStopped', ['exited', 'podless']],
  [['ready', 'stopped'], 'PartlyStopped', ['stopped']],
  [['ready', 'withdrawn'], 'Running', []],
  [['podless', 'migrated'], 'Stopped', []],
])('shows a project with the services %j as %s', (names, state, culprits) => {
  expect(summarize(names)).toMatchObject([{ state, culprits }]);
});

it('does not trust ready pods whose status may be old', () => {
  expect(summarize(['ready'], { isOutdated: true })).toMatchObject([{ state: 'Unknown' }]);
});

it('lists a project without services only while a release runs or waits', () => {
  const waiting = { metadata: { namespace: 'team' }, spec: { project: 'blog', command: 'up', contentDigest: '' } };
  expect(summarize([], { releases: [waiting] })).toMatchObject([
    { title: 'blog (team)', state: 'Pending', lastRelease: { phase: 'Waiting' } },
  ]);
  expect(summarize([], { releases: [{ ...waiting, status: { phase: 'Cancelled' } }] })).toEqual([]);
});

it('keeps apart projects of the same name in two namespaces', () => {
  const ofNamespace = (namespace: string, number: string) => ({
    metadata: { namespace, labels: { [projectLabel]: 'shop', [releaseLabel]: 'shop' } },
    spec: { tls: [{ hosts: [`${namespace}.test`] }] },
    data: { number },
  });
  const objects = [ofNamespace('shop', '1'), ofNamespace('staging', '2')];
  expect(summarize(['ready'], { ingresses: objects, records: objects })).toMatchObject([
    { hosts: ['shop.test'], lastRelease: { number: 1 } },
  ]);
});
