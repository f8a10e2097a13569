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
