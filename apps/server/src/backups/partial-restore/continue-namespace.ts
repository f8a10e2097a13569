import { resources } from '#api';
import { type ObjectClient } from '#client';
import { continueIncarnation, incarnationOf, restoredFromAnnotation, teamOf } from '#teams';
import { type Step } from './plan';

/**
 * Gives a restored namespace the logs and history of the saved one. A copy under another name gets none, and neither does a namespace that
 * another team holds now. It can be repeated.
 * @param step has been written
 * @param savedAt the time of the backup
 */
export async function continueNamespace(client: ObjectClient, step: Step, savedAt: string): Promise<void> {
  const { saved, manifest, existing } = step;
  const name = manifest.metadata?.name ?? '';
  const key = { namespace: '', name };
  const current = await client.get(resources.namespaces, key);
  const isOfSameTeam = teamOf(current) === teamOf(saved.object);
  const isContinued = name === saved.object.metadata?.name && isOfSameTeam;
  // `--overwrite` has replaced the annotations, but the namespace keeps the past that it had.
  const before = existing?.metadata?.uid === current.metadata?.uid ? (existing ?? current) : current;
  const mark = continueIncarnation(before, isContinued ? saved.object : before, Date.parse(savedAt));
  const marked = { metadata: { ...current.metadata, annotations: { [restoredFromAnnotation]: mark } } };
  const wanted = incarnationOf(marked).length > 1 ? mark : undefined;
  if (wanted === current.metadata?.annotations?.[restoredFromAnnotation]) return;
  const metadata = { uid: current.metadata?.uid, annotations: { [restoredFromAnnotation]: wanted ?? null } };
  await client.patch(resources.namespaces, key, 'merge', { metadata });
}
