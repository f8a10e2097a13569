import { type Resource } from '#api';
import { type ObjectClient } from '#client';
import { forbidden } from '#machinery';
import { withoutDeleted } from './recommendations';

const recommendation = (kind: string, name: string, namespace = 'shop', apiVersion = 'apps/v1') => ({
  metadata: { namespace },
  targetRef: { apiVersion, kind, name },
  observed: { from: '', to: '' },
  containerRecommendations: [],
});

const deployments = [
  { metadata: { namespace: 'shop', name: 'web' } },
  { metadata: { namespace: 'shop', name: 'leaving', deletionTimestamp: '2026-01-01T00:00:00Z' } },
];
const list = (resource: Resource<object>) =>
  resource.kind === 'Deployment'
    ? Promise.resolve({ items: deployments })
    : Promise.reject(forbidden({ group: 'apps', resource: resource.plural }, '', 'no'));
const client = { list } as unknown as ObjectClient;

it('leaves out workloads that are deleted or being deleted', async () => {
  const web = recommendation('Deployment', 'web');
  const deleted = [
    recommendation('Deployment', 'gone'),
    recommendation('Deployment', 'leaving'),
    recommendation('Deployment', 'web', 'other'),
  ];
  expect(await withoutDeleted(client, [web, ...deleted], undefined)).toEqual([web]);
});

it('keeps workloads whose existence it cannot check', async () => {
  const items = [recommendation('StatefulSet', 'db'), recommendation('Rollout', 'web', 'shop', 'argoproj.io/v1alpha1')];
  expect(await withoutDeleted(client, items, 'shop')).toEqual(items);
});
