import { groupProjects, projectLabel } from './projects';

it.each([
  ['True', 'Running'],
  ['False', 'NotReady'],
])('shows a service whose container was ready, and whose pod has Ready=%s, as %s', (ready, state) => {
  const metadata = { namespace: 'shop', labels: { [projectLabel]: 'shop' } };
  const status = {
    containerStatuses: [{ name: 'web', image: 'web', imageID: '', restartCount: 0, ready: true }],
    conditions: [{ type: 'Ready', status: ready }],
  };
  const projects = groupProjects([{ resource: 'deployments.apps', object: { metadata } }], [{ metadata, status }], []);
  expect(projects.get('shop')).toMatchObject([{ state }]);
});
