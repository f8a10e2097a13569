import { type ResourceType } from '../../kubernetes';
import { actionsOf, bulkActionsOf } from './actions';
import { manualJobName } from './requests';

const type = (kind: string, group: string, subresources: string[] = []): ResourceType => ({
  group,
  version: 'v1',
  plural: `${kind.toLowerCase()}s`,
  singular: kind.toLowerCase(),
  kind,
  shortNames: [],
  isNamespaced: true,
  verbs: ['get', 'patch', 'delete'],
  subresources,
});
const ids = (of: ResourceType, spec: object) =>
  actionsOf(of, { metadata: { name: 'a', namespace: 'shop' }, spec }).map(({ id }) => id);

describe('actionsOf', () => {
  it('offers what fits the kind and its state', () => {
    const deployment = type('Deployment', 'apps', ['scale', 'status']);
    expect(ids(deployment, {})).toEqual(['scale', 'restart', 'pause', 'rollback', 'delete']);
    expect(ids(deployment, { paused: true })).toEqual(['scale', 'restart', 'resume', 'rollback', 'delete']);
    expect(ids(type('Node', ''), { unschedulable: true })).toEqual(['uncordon', 'drain', 'delete']);
    expect(ids(type('CronJob', 'batch'), { suspend: true })).toEqual(['trigger', 'unsuspend', 'delete']);
    expect(ids(type('Deployment', 'example.com', ['scale']), {})).toEqual(['scale', 'delete']);
  });

  it('offers for several objects what is sent for each of them', () => {
    expect(bulkActionsOf(type('Deployment', 'apps', ['scale']))).toEqual(['scale', 'restart', 'delete']);
    expect(bulkActionsOf(type('Node', ''))).toEqual(['cordon', 'uncordon', 'delete']);
    expect(bulkActionsOf({ ...type('PodMetrics', 'metrics.k8s.io'), verbs: ['get', 'list'] })).toEqual([]);
  });

  it('names the request that needs permission', () => {
    const object = { metadata: { name: 'backup', namespace: 'shop' } };
    const [trigger, suspend] = actionsOf(type('CronJob', 'batch'), object);
    expect(trigger?.access).toMatchObject({ verb: 'create', resource: 'jobs', namespace: 'shop', name: undefined });
    expect(suspend?.access).toMatchObject({ verb: 'patch', resource: 'cronjobs', name: 'backup' });
  });
});

it('names a manual Job so that it is valid', () => {
  const name = manualJobName(`${'a'.repeat(49)}-b`, () => 0.99);
  expect(name).toMatch(/^a{49}-manual-z{5}$/);
  expect(name.length).toBeLessThanOrEqual(63);
});
