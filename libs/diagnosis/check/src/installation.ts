import { refOf, type Snapshot } from '#diagnosis';
import { secretKinds, secretNameOf } from './assumptions';
import { isInCrdsFolder, type Manifest } from './manifests';
import { type Applied } from './simulation';

/** What the rules need to follow Helm's order: the valid manifests, and the Secrets that operators make from them. */
export function installationOf(
  manifests: readonly Manifest[],
  { accepted, unchecked }: Applied,
  namespace: string,
): Snapshot['installation'] {
  const refs = new Map(accepted.map(({ manifest, ref }) => [manifest, ref]));
  for (const manifest of unchecked) refs.set(manifest, { namespace, ...refOf(manifest.object) });
  const objects = manifests.flatMap((manifest) => {
    const { object, helm } = manifest;
    const ref = refs.get(manifest);
    if (ref === undefined) return [];
    const planned = { ref, manifest: object, release: helm?.release, isInCrdsFolder: helm && isInCrdsFolder(helm) };
    const name = ref.kind !== 'Secret' && secretKinds.test(ref.kind) ? secretNameOf(object) : undefined;
    if (typeof name !== 'string') return planned;
    return [planned, { ...planned, ref: { apiVersion: 'v1', kind: 'Secret', namespace: ref.namespace, name } }];
  });
  return { namespace, objects };
}
