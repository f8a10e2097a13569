// The gateways remove an unused version of an uploaded image, unless it is the latest. A ConfigMap with pins counts as a use.
import { randomBytes } from 'node:crypto';
import { resources } from '#api';
import { labelValue, objectName } from '#compose';
import { formatPins, pinAnnotation, type Pins, readPins } from '#images/pins';
import { errorMessage, ignoring } from '#machinery';
import { isWorkload, type LiveObject, type ProjectObjects } from './project-objects';
import { type LiveWorkload } from './service-state';
import { type Session } from './session';

/** Takes the place of the project's label, so that a concurrent `up` does not remove the ConfigMap. */
const holdLabel = 'compose.nestor.dev/versions-of';
/** An older ConfigMap is taken to be left by an interrupted command. */
const ABANDONED_MS = 24 * 3_600_000;

/** Keeps the versions on the servers while their workloads wait for a migration. A failure to do so is only a note. */
export async function whileHoldingVersions(
  { objects, reporter }: Session,
  pins: Pins,
  existing: readonly LiveObject[],
  work: () => Promise<void>,
): Promise<void> {
  const used = existing.filter(isWorkload).map(({ spec }: LiveWorkload) => readPins(spec?.template));
  const unused = [...pins].filter(([image, id]) => !used.some((one) => one.get(image) === id));
  if (unused.length === 0) return work();
  const { client, namespace, project } = objects;
  const key = { namespace, name: `${objectName(project)}.versions-${randomBytes(4).toString('hex')}` };
  const labels = { [holdLabel]: labelValue(project) };
  try {
    await deleteVersionHolds(objects, ABANDONED_MS);
    await client.create(resources.configMaps, {
      metadata: { ...key, labels, annotations: { [pinAnnotation]: formatPins(unused) } },
    });
  } catch (error) {
    const problem = 'the servers may remove the new images if their services have to wait for long';
    reporter.note(undefined, `${problem}: ${errorMessage(error)}`);
  }
  try {
    await work();
  } finally {
    await ignoring(client.delete(resources.configMaps, key), 'NotFound').catch((error: unknown) =>
      reporter.note(undefined, `cannot delete the temporary configmap/${key.name}: ${errorMessage(error)}`),
    );
  }
}

/** Deletes the ConfigMaps that interrupted commands have left. Default: of any age. */
export async function deleteVersionHolds(objects: ProjectObjects, minimumAgeMs = -Infinity): Promise<void> {
  const { client, clock, namespace, project } = objects;
  const labelSelector = `${holdLabel}=${labelValue(project)}`;
  for (const { metadata } of (await client.list(resources.configMaps, { namespace, labelSelector })).items) {
    if (clock.now() - Date.parse(metadata?.creationTimestamp ?? '') < minimumAgeMs) continue;
    await ignoring(client.delete(resources.configMaps, { namespace, name: metadata?.name ?? '' }), 'NotFound');
  }
}
