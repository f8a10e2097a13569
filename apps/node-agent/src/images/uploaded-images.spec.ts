import { type Pod } from '#api';
import { type ImageStatus } from '#images';
import { nameOnNode, objectNameOf, pinAnnotation, uploadedImages } from '#images/pins';
import { silentLogger } from '#telemetry';
import { FakeClock, FakeCluster } from '#testing';
import { ImageManager } from './image-manager';
import { UploadedImages } from './uploaded-images';

const app = 'docker.io/library/app:latest';
const id = `sha256:${'a'.repeat(64)}`;
const name = nameOnNode('staging', id);
const copy: ImageStatus = { id, tags: [name], digests: [], sizeBytes: 1 };
const key = { namespace: 'staging', name: objectNameOf(app) };

let api: FakeCluster;
let manager: ImageManager;

/** A node that has a copy of the upload, and reaches neither a registry nor a server's blobs. */
function startAgent(): void {
  const runtime = {
    imageStatus: async (image: string) => ([id, name].includes(image) ? copy : undefined),
    pullImage: () => Promise.reject(new Error('no registry')),
    addImage: async () => undefined,
  } as never;
  const uploads = new UploadedImages(runtime, api.client, { gateways: () => [] }, silentLogger());
  manager = new ImageManager(runtime, new FakeClock(), { credentialsFor: async () => [] }, {}, uploads);
}

const podOf = (uid: string): Pod => ({
  metadata: { namespace: 'staging', uid, annotations: { [pinAnnotation]: `${app}=${id}` } },
});
const ensure = (pod: Pod, image = 'app') =>
  manager.ensure({ pod, image, policy: 'Never', credentials: async () => [], event: () => undefined });
const upload = (version: string) =>
  api.client.create(uploadedImages, { metadata: key, spec: { image: app, versions: [{ id: version } as never] } });
const failApi = () => api.failNext('get', uploadedImages, new Error('the API is down'));

beforeEach(async () => {
  api = new FakeCluster();
  startAgent();
  await upload(id);
});

describe("a node's copy of an uploaded image", () => {
  it('serves a pod whose namespace has the version', async () => {
    expect(await ensure(podOf('one'))).toMatchObject({ id, name });
  });

  it.each([undefined, `sha256:${'b'.repeat(64)}`])(
    'serves no pin of a later namespace with the same name, whose own upload is %s',
    async (own) => {
      await ensure(podOf('old'));
      await api.client.delete(uploadedImages, key);
      if (own !== undefined) await upload(own);
      await expect(ensure(podOf('new'))).rejects.toMatchObject({ reason: 'ErrImagePull' });
    },
  );

  it.each([id, name])('cannot be named as %s', async (image) => {
    await expect(ensure(podOf('one'), image)).rejects.toMatchObject({ reason: 'ErrImageNeverPull' });
  });

  it('serves no new pod while the API is down', async () => {
    failApi();
    await expect(ensure(podOf('one'))).rejects.toThrow('cannot ask whether');
  });

  it('needs no API for the next container of a pod, until the pod is forgotten', async () => {
    await ensure(podOf('one'));
    failApi();
    expect(await ensure(podOf('one'))).toMatchObject({ id });
    manager.forget('one');
    await expect(ensure(podOf('one'))).rejects.toThrow('the API is down');
  });

  it('needs no API to restart a container that an earlier agent has started', async () => {
    failApi();
    const status = { containerStatuses: [{ imageID: id } as never] };
    expect(await ensure({ ...podOf('one'), status })).toMatchObject({ id });
  });
});
