import { randomUUID } from 'node:crypto';
import { type Manifest, objectId } from '#compose';
import { uses } from '../control/removal';
import { type Snapshot } from '../control/snapshot';
import { containersOf } from '../state/image-facts';
import { asJob, hasPods, serviceOf } from '../state/project-objects';
import { isDeclaredSecret, listSecretValues } from '../state/variables';
import { withVariable } from './edit-variable';
import { selectChangedSecrets } from './undo-risks';

/** The objects of an earlier release, with the passwords and keys that the project has now. @throws UserError */
export function withLiveSecrets(recorded: readonly Manifest[], now: Snapshot): Manifest[] {
  const live = listSecretValues(now.owned);
  let manifests = recorded.map(
    (one) => (isDeclaredSecret(one) && now.manifests.find((other) => objectId(other) === objectId(one))) || one,
  );
  for (const { name, service } of selectChangedSecrets({ wanted: manifests, existing: now.owned })) {
    const ofName = live.filter((one) => one.name === name);
    const { value = '' } = ofName.find((one) => one.service === service) ?? ofName[0] ?? {};
    const findWorkload = () => manifests.find((one) => hasPods(one) && serviceOf(one) === service);
    const containers = containersOf(asJob(findWorkload() ?? { kind: '' }).spec?.template);
    for (const container of containers.filter(({ env }) => env?.some((one) => one.name === name))) {
      const original = findWorkload()!;
      const edited = withVariable(manifests, original, { container: container.name, name, value, salt: randomUUID() });
      if (edited) manifests = [...manifests.map((one) => (one === original ? edited.workload : one)), edited.secret];
    }
  }
  const isUnused = (one: Manifest): boolean =>
    one.kind === 'Secret' && 'data' in one && !manifests.some((user) => hasPods(user) && uses(user, one));
  return manifests.filter((one) => !isUnused(one));
}
