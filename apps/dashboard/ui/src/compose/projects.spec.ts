import { groupProjects, projectLabel } from './projects';

it.each([
  ['True', undefined, 'Running'],
  ['False', 'ContainersNotReady', 'NotReady'],
  ['False', undefined, 'Unknown'],
])(
  'shows a service whose container was ready, and whose pod has Ready=%s for the reason %s, as %s',
  (ready, reason, state) => {
    const metadata = { namespace: 'shop', labels: { [projectLabel]: 'shop' } };
    const status = {
      containerStatuses: [{ name: 'web', image: 'web', imageID: '', restartCount: 0, ready: true }],
      conditions: [{ type: 'Ready', status: ready, reason }],
    };
    const projects = groupProjects(
      [{ resource: 'deployments.apps', object: { metadata } }],
      [{ metadata, status }],
      [],
    );
    expect(projects.get('shop')).toMatchObject([{ state }]);
  },
);

it.each([
  [
    '[{"service":"web","container":"web"},{"service":"side_car","container":"side-car"}]',
    { web: ['A', 'B'], side_car: ['C'] },
  ],
  ['[null]', { web: ['A', 'B'] }],
])('lists the names of variables for each service of a pod with the members %s', (members, expected) => {
  const template = {
    metadata: { annotations: { 'compose.nestor.dev/members': members } },
    spec: {
      containers: [{ name: 'web', env: [{ name: 'B', value: 'hunter2' }, { name: 'A' }] }],
      initContainers: [{ name: 'side-car', env: [{ name: 'C' }] }],
    },
  };
  const metadata = { namespace: 'shop', name: 'web', labels: { [projectLabel]: 'shop' } };
  const projects = groupProjects([{ resource: 'deployments.apps', object: { metadata, spec: { template } } }], [], []);
  expect(projects.get('shop')?.[0]?.variables).toEqual(new Map(Object.entries(expected)));
});

it.each([
  [[], false, 'Scheduled'],
  [['Failed', 'Complete'], false, 'Scheduled'],
  [['Complete', 'Failed'], false, 'Failed'],
  [['Failed', 'none yet'], false, 'Running'],
  [['Complete'], true, 'Stopped'],
])(
  'shows a scheduled service once, after runs with the conditions %j and suspend=%s, as %s',
  (runs, suspend, state) => {
    const metadata = { namespace: 'shop', name: 'report', labels: { [projectLabel]: 'shop' } };
    const ownerReferences = [{ apiVersion: 'batch/v1', kind: 'CronJob', name: 'report', uid: 'cron' }];
    const jobs = runs.map((type, index) => ({
      resource: 'jobs.batch',
      object: {
        metadata: { ...metadata, ownerReferences, creationTimestamp: new Date(index * 60_000).toISOString() },
        status: { conditions: [{ type, status: 'True' }] },
      },
    }));
    const cronJob = { metadata: { ...metadata, uid: 'cron' }, spec: { schedule: '0 3 * * *', suspend } };
    const projects = groupProjects([...jobs.toReversed(), { resource: 'cronjobs.batch', object: cronJob }], [], []);
    expect(projects.get('shop')).toMatchObject([{ state, schedule: '0 3 * * *', job: { state } }]);
  },
);
