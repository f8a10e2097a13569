import { resources } from '#api';
import { builtMarker, type ImageDetails } from '#images';
import { inspectAnnotation, inspectedCondition, readInspection } from '#images/pins';
import { findCondition } from '#machinery';
import { RuntimeError } from '#runtime';
import { AgentHarness } from '../../testing/agent-harness';

const digest = `sha256:${'a'.repeat(64)}`;
const other = `sha256:${'b'.repeat(64)}`;
const declared = { volumes: ['/data'], healthcheck: { Test: ['CMD', 'true'] } };
const pulled: ImageDetails = {
  id: 'id',
  tags: [],
  digests: [`docker.io/library/db@${digest}`],
  sizeBytes: 1,
  ...declared,
};

describe('the inspection of an image', () => {
  let harness: AgentHarness;
  const inspectImage = jest.fn<Promise<ImageDetails | undefined>, []>();
  beforeEach(() => {
    harness = new AgentHarness();
    inspectImage.mockReset().mockResolvedValue(pulled);
    Object.assign(harness.runtime, { inspectImage });
  });
  afterEach(() => harness.stop());

  async function run(annotations: Record<string, string> = { [inspectAnnotation]: 'true' }): Promise<void> {
    await harness.start();
    harness.cluster.add(
      harness.pod('probe', ({ metadata, spec }) => {
        metadata!.annotations = annotations;
        spec!.restartPolicy = 'Never';
        spec!.containers[0]!.image = 'db:1';
      }),
    );
    await harness.run(100);
  }
  const inspection = () => readInspection({ status: harness.status('probe') });
  const condition = () => findCondition(harness.status('probe'), inspectedCondition);

  it('reports the digest, volumes and health check once', async () => {
    await run();
    await harness.run(60_000);
    expect(inspection()).toEqual({ digest, ...declared });
    expect(inspectImage).toHaveBeenCalledTimes(1);
  });

  it.each(['create main', 'start main'])('reports although "%s" fails', async (call) => {
    harness.runtime.failures.set(call, new RuntimeError('invalid-argument', 'no shell'));
    await run();
    expect(inspection()).toEqual({ digest, ...declared });
  });

  it('reports after a restart of the agent', async () => {
    await run({});
    await harness.agent?.stop();
    harness.cluster.edit(resources.pods, 'default/probe', (pod) => {
      pod.metadata!.annotations = { [inspectAnnotation]: 'true' };
    });
    await harness.start();
    expect(inspection()).toEqual({ digest, ...declared });
  });

  it.each<[string, Partial<ImageDetails>, string | undefined]>([
    ['a loaded image', { digests: [] }, undefined],
    ['a built image', { tags: [builtMarker('db:1')] }, undefined],
    ['an image from another repository', { digests: [`example.test/db@${digest}`] }, undefined],
    ['an image with two digests', { digests: [`db@${digest}`, `db@${other}`] }, undefined],
    ['an image whose last pull is known', { digests: [`db@${digest}`, `db@${other}`], pulledDigest: other }, other],
  ])('reports a digest only if it is certain: %s', async (_, details, expected) => {
    inspectImage.mockResolvedValue({ ...pulled, ...details });
    await run();
    expect(inspection()).toEqual({ digest: expected, ...declared });
  });

  it('refuses declarations of more than 16 KiB', async () => {
    inspectImage.mockResolvedValue({ ...pulled, volumes: ['é'.repeat(8192)] });
    await run();
    expect(condition()).toMatchObject({ status: 'False', reason: 'TooLarge' });
  });

  it('reports a failed inspection, and runs the pod', async () => {
    inspectImage.mockRejectedValue(new Error('damaged'));
    await run();
    expect(condition()).toMatchObject({ status: 'False', message: 'cannot inspect the image "db:1": damaged' });
    expect(harness.status('probe').phase).toBe('Running');
  });

  it('leaves pods without the annotation alone', async () => {
    await run({});
    expect(condition()).toBeUndefined();
    expect(inspectImage).not.toHaveBeenCalled();
  });

  it('adds no condition if the runtime cannot inspect images', async () => {
    Object.assign(harness.runtime, { inspectImage: undefined });
    await run();
    expect(condition()).toBeUndefined();
  });
});
