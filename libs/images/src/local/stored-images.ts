import { createHash } from 'node:crypto';
import { type LocalImage } from './docker-archive';
import { planNodeImage } from './node-image';
import { type Architecture, pauseCode, thisArchitecture } from './pause-program';
import { type ImageStore } from '../image-store';
import { staticElf } from './static-elf';

/** The image of pod sandboxes, which contains only the pause program. */
export function pauseImage(architecture: Architecture): LocalImage & { readonly key: string } {
  const content = staticElf(architecture, pauseCode(architecture));
  const key = `nestor.local/pause:${createHash('sha256').update(content).digest('hex').slice(0, 12)}`;
  return {
    key,
    architecture,
    tags: [key],
    files: [{ path: '/pause', mode: 0o755, content }],
    config: { Entrypoint: ['/pause'] },
  };
}

/**
 * Builds `nestor.local/pause:<hash>` and `nestor.local/node:{latest,<major>}` from files of this machine unless they exist, and
 * pins them, because no registry has them.
 * @returns the name of the pause image
 */
export async function ensureStoredLocalImages(
  store: ImageStore,
  progress: (activity: string) => void = () => undefined,
): Promise<string> {
  const pause = pauseImage(thisArchitecture());
  const plan = await planNodeImage(thisArchitecture());
  await Promise.all([
    ensure(store, pause.key, async () => pause),
    ensure(store, plan.key, () => {
      progress('building the image nestor.local/node');
      return plan.build();
    }),
  ]);
  return pause.key;
}

async function ensure(store: ImageStore, key: string, build: () => Promise<LocalImage>): Promise<void> {
  if ((await store.status(key)) === undefined) await store.addLocal(await build());
  await store.pin(key);
}
