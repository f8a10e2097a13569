import { type PodSpec } from '#api';
import { type ObjectClient } from '#client';
import { type DeepReadonly, ignoring } from '#machinery';
import { imageNamesOf, type Pins, selectPins } from './pins';
import { objectNameOf, uploadedImages } from './uploaded-image';

/** The current versions of those images that were uploaded to the namespace. */
async function readLatestUploads(client: ObjectClient, namespace: string, images: readonly string[]): Promise<Pins> {
  const found = await Promise.all(
    images.map((image) => ignoring(client.get(uploadedImages, { namespace, name: objectNameOf(image) }), 'NotFound')),
  );
  return new Map(found.flatMap((one) => one?.spec.versions.slice(0, 1).map(({ id }) => [one.spec.image, id]) ?? []));
}

/** `chosen`, and the latest uploads of the pod's other images. Admission adds no pins to a rollout that brings its own. */
export async function completePins(
  client: ObjectClient,
  namespace: string,
  spec: DeepReadonly<PodSpec> | undefined,
  chosen: Pins,
): Promise<Pins> {
  const others = imageNamesOf(spec).filter((image) => !chosen.has(image));
  return selectPins(spec, new Map([...chosen, ...(await readLatestUploads(client, namespace, others))]));
}
