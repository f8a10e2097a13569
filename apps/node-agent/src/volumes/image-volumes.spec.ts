import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ImageStatus } from '#images';
import { type PodObject } from '../pod-model/pod-containers';
import { setUpImageVolumes, tearDownImageVolumes } from './image-volumes';

const podDirectory = mkdtempSync(join(tmpdir(), 'nestor-image-volumes-'));
afterAll(() => rmSync(podDirectory, { recursive: true }));

const pod = {
  spec: {
    volumes: [
      { name: 'data', image: { reference: 'example.test/data:1', pullPolicy: 'Always' } },
      { name: 'other', image: { reference: 'example.test/other:1' } },
      { name: 'scratch', emptyDir: {} },
    ],
    containers: [],
  },
} as unknown as PodObject;
const container = {
  name: 'main',
  volumeMounts: [
    { name: 'data', mountPath: '/data' },
    { name: 'scratch', mountPath: '/scratch' },
  ],
};
const directory = join(podDirectory, 'volumes/kubernetes.io~image/data');

function requestOf(overrides: { readonly podDirectory: string | undefined }) {
  const ensureImage = jest.fn(async () => ({ id: 'sha256:1' }) as ImageStatus);
  const runtime = { mountImage: jest.fn(async () => undefined), unmountImage: jest.fn(async () => undefined) };
  return { pod, container, ensureImage, runtime, ...overrides };
}

test('mounts the images of the volumes that a container uses, read-only', async () => {
  const request = requestOf({ podDirectory });
  const mounted = await setUpImageVolumes(request);
  expect([...mounted]).toEqual([['data', { hostPath: directory, isReadOnly: true }]]);
  expect(request.ensureImage.mock.calls).toEqual([[{ reference: 'example.test/data:1', pullPolicy: 'Always' }]]);
  expect(request.runtime.mountImage.mock.calls).toEqual([['sha256:1', directory]]);

  await tearDownImageVolumes(request.runtime, podDirectory);
  expect(request.runtime.unmountImage.mock.calls).toEqual([[directory]]);
});

test('pulls the images of simulated pods, and mounts nothing', async () => {
  const request = requestOf({ podDirectory: undefined });
  expect((await setUpImageVolumes(request)).size).toBe(0);
  expect(request.ensureImage).toHaveBeenCalledTimes(1);
  expect(request.runtime.mountImage).not.toHaveBeenCalled();
});

test('a pod without image volumes has nothing to unmount', async () => {
  const { runtime } = requestOf({ podDirectory });
  await tearDownImageVolumes(runtime, join(podDirectory, 'absent'));
  expect(runtime.unmountImage).not.toHaveBeenCalled();
});
