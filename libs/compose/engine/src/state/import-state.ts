import { type PersistentVolumeClaim, resources } from '#api';
import { type DeepReadonly, UserError } from '#machinery';
import { type ProjectObjects } from './project-objects';
import { type LiveWorkload } from './service-state';

/** On a claim that `import-volumes` writes to: `incomplete` or `complete`. */
export const importAnnotation = 'compose.nestor.dev/import';

/**
 * On a claim of a copy, until a service may use it: `incomplete` while the data of the original's claim arrives, and then `copied` until
 * the claims that were copied with it have that value too.
 */
export const seedAnnotation = 'compose.nestor.dev/copying';

export function claimsOf({ spec }: LiveWorkload): string[] {
  return (spec?.template.spec?.volumes ?? []).flatMap((one) => one.persistentVolumeClaim?.claimName ?? []);
}

/** No service may start on a part of its data. @throws UserError */
export function checkImportEnded({ metadata }: DeepReadonly<PersistentVolumeClaim>): void {
  if (metadata?.annotations?.[seedAnnotation] !== undefined)
    throw new UserError(`the volume ${metadata.name} has not been copied to its end; run nestor compose up again`);
  if (metadata?.annotations?.[importAnnotation] !== 'incomplete') return;
  const advice = `run nestor compose import-volumes again, or give it up with kubectl -n ${metadata.namespace} delete pvc ${metadata.name}`;
  throw new UserError(`the import of the volume ${metadata.name} has not ended; ${advice}`);
}

export async function checkImportsEnded({ client, namespace }: ProjectObjects, workloads: readonly LiveWorkload[]) {
  const names = workloads.flatMap(claimsOf);
  if (names.length === 0) return;
  for (const claim of (await client.list(resources.persistentVolumeClaims, { namespace })).items)
    if (names.includes(claim.metadata?.name ?? '')) checkImportEnded(claim);
}
