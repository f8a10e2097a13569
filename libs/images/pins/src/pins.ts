import { randomUUID } from 'node:crypto';
import { type PodSpec, type PodTemplateSpec } from '#api';
import { type DeepReadonly } from '#machinery';
import { normalizeImage } from '../../src/normalize-image';

/** Of pods and pod templates. Its value is a list of words, in which `<image>=<image ID>` pins an image name to a version. */
export const pinAnnotation = 'images.nestor.dev/versions';

/** Image IDs by normalized name. */
export type Pins = ReadonlyMap<string, string>;

export function readPins(pod: DeepReadonly<PodTemplateSpec> | undefined): Pins {
  return new Map(listPins(pod));
}

/** Pairs of name and ID. A ConfigMap may have several versions of one name. */
export function listPins(object: DeepReadonly<PodTemplateSpec> | undefined): [string, string][] {
  return (object?.metadata?.annotations?.[pinAnnotation]?.split(' ') ?? []).flatMap((word): [string, string][] => {
    const [, image, id] = /^([^=]+)=(sha256:[0-9a-f]{64})$/.exec(word) ?? [];
    return image !== undefined && id !== undefined ? [[image, id]] : [];
  });
}

export function formatPins(pins: Iterable<readonly [string, string]>): string {
  return [...pins].map(([image, id]) => `${image}=${id}`).join(' ');
}

/** The annotation for a rollout of exactly these versions. It is unique, because admission moves an unchanged one to the latest uploads. */
export function annotatePins(pins: Pins): Record<string, string> {
  return pins.size === 0 ? {} : { [pinAnnotation]: `${formatPins(pins)} ${randomUUID()}` };
}

/** The pins of the images that a pod uses, in the order in which admission writes them. */
export function selectPins(spec: DeepReadonly<PodSpec> | undefined, pins: Pins): Pins {
  return new Map(
    imageNamesOf(spec).flatMap((image): [string, string][] => {
      const id = pins.get(image);
      return id === undefined ? [] : [[image, id]];
    }),
  );
}

/** The normalized name. Undefined if an image cannot have it as a tag: it is invalid, an ID, or has a digest. */
export function taggedName(image: string): string | undefined {
  const name = image.length > 400 ? undefined : normalizeImage(image);
  return name === undefined || /@|^sha256:/.test(name) ? undefined : name;
}

/** The tagged names of the images that a pod's containers and volumes use, each once. */
export function imageNamesOf(spec: DeepReadonly<PodSpec> | undefined): string[] {
  const containers = [
    ...(spec?.initContainers ?? []),
    ...(spec?.containers ?? []),
    ...(spec?.ephemeralContainers ?? []),
  ];
  const images = [
    ...containers.map(({ image }) => image),
    ...(spec?.volumes ?? []).map(({ image }) => image?.reference),
  ];
  return [...new Set(images.flatMap((image) => taggedName(image ?? '') ?? []))];
}
