import { resources, type Secret } from '#api';
import { FakeCluster } from '#testing';
import { NamedObjects } from './named-objects';

const secret = (name: string): Secret => ({ apiVersion: 'v1', kind: 'Secret', metadata: { namespace: 'a', name } });

it('notices changes of objects, also if others cannot be read', async () => {
  const cluster = new FakeCluster().add(secret('x'), secret('y'));
  const onChange = jest.fn();
  const objects = new NamedObjects(cluster.client, resources.secrets, onChange);
  await objects.follow(new Set(['a/x', 'a/y', 'a/missing']));
  const before = objects.get('a', 'y');
  await objects.refresh();
  expect(objects.get('a', 'y')).toBe(before);
  expect(onChange).not.toHaveBeenCalled();

  const changed = cluster.edit(resources.secrets, 'a/x', (one) => (one.data = { key: '' }));
  const get = jest.spyOn(cluster.client, 'get');
  get.mockResolvedValueOnce(changed).mockRejectedValueOnce(new Error('the API is down'));
  await expect(objects.refresh()).rejects.toThrow('the API is down');
  expect(onChange).toHaveBeenCalledTimes(1);
  expect(objects.get('a', 'x')?.data).toEqual({ key: '' });

  cluster.add(secret('missing'));
  cluster.remove(resources.secrets, 'a/x');
  await objects.refresh();
  expect(onChange).toHaveBeenCalledTimes(3);
  expect([objects.get('a', 'x'), objects.get('a', 'missing')?.kind]).toEqual([undefined, 'Secret']);
});

it('requests no objects with invalid names', async () => {
  const { client } = new FakeCluster();
  const get = jest.spyOn(client, 'get');
  const objects = new NamedObjects(client, resources.secrets, () => undefined);
  await objects.follow(new Set(['a/x/status', 'a/x']));
  expect(get.mock.calls.map(([, { name }]) => name)).toEqual(['x']);
});
