import { type RuntimeInfo } from '#runtime';
import { type HostInfo } from './node-info';
import { computeNodeStatus, nodeCapacity, nodeConditions } from './node-status';

const info: RuntimeInfo = {
  name: 'native',
  version: '1',
  cgroupVersion: 1,
  cgroupDriver: 'cgroupfs',
  operatingSystem: 'Linux',
  kernelVersion: '6',
};
const now = Date.parse('2026-01-02T03:04:05Z');

test('limits of the runtime are node conditions, True if the limit applies', () => {
  const limits = [
    { type: 'SingleUser', isTrue: true, reason: 'NoSubordinateIds', message: 'only 0' },
    { type: 'NetworkRestricted', isTrue: false, reason: 'Open', message: '' },
  ];
  const conditions = nodeConditions({ info: { ...info, limits } }, true, [], now);
  expect(conditions.map(({ type, status }) => `${type}=${status}`)).toEqual([
    ...['MemoryPressure=False', 'DiskPressure=False', 'PIDPressure=False'],
    ...['SingleUser=True', 'NetworkRestricted=False', 'Ready=True'],
  ]);
  expect(conditions[3]).toMatchObject({ reason: 'NoSubordinateIds', message: 'only 0' });
});

test('keeps lastTransitionTime while the status of a condition does not change', () => {
  const before = nodeConditions({ info }, true, [], now);
  const later = nodeConditions({ error: 'gone' }, true, before, now + 60_000);
  const at = (type: string) => later.find((condition) => condition.type === type)?.lastTransitionTime;
  expect(at('DiskPressure')).toBe('2026-01-02T03:04:05Z');
  expect(at('Ready')).toBe('2026-01-02T03:05:05Z');
});

test('passes on extended resources from the capacity in the API to allocatable', () => {
  const previous = { status: { capacity: { cpu: '64', 'example.com/gpu': '4' } } };
  const host = { cpus: 2, memoryBytes: 2 ** 30, storageBytes: 2 ** 30 } as HostInfo;
  const config = { nodeName: 'n1', nodeIp: '192.0.2.1', dataDir: '/' };
  const status = computeNodeStatus({ config, host, health: { info }, images: [], port: 0, now, previous });
  expect(status.capacity).toMatchObject({ cpu: '2', 'example.com/gpu': '4' });
  expect(status.allocatable).toMatchObject({ cpu: '2', 'example.com/gpu': '4' });
});

test('formats quantities as the API server does, so that an unchanged status is not written again', () => {
  const host = { cpus: 2, memoryBytes: 2 ** 31, storageBytes: 1000 * 2 ** 10 } as HostInfo;
  const config = { nodeName: 'n1', nodeIp: '192.0.2.1', dataDir: '/' };
  expect(nodeCapacity(config, host)).toMatchObject({ memory: '2Gi', 'ephemeral-storage': '1000Ki' });
});
