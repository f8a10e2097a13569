// A record may have passwords outside of its Secrets, where `--keep-secrets` cannot replace them and viewers can read them.
import { nameRisk, type Risk } from '#plans';
import { hasPods, type LiveObject, serviceOf } from '../state/project-objects';
import { type RecordContent } from '../state/records';
import { listSecretValues, movedPasswordPrefix, nameInFiles, type SecretValue } from '../state/variables';
import { collectPasswords, locateVisiblePasswords } from '../up/passwords';
import { selectChangedSecrets } from './undo-risks';

const safeWay = "Instead, restore that release's files in a new commit, and run nestor compose up";

/** The risks of a rollback to the record. Its passwords may have been replaced since, or hidden. */
export function findRecordedPasswordRisks(record: RecordContent, live: readonly LiveObject[]): Risk[] {
  const { manifests } = record;
  const present = listSecretValues(live);
  const exposed = listVisible(present, manifests);
  const replaced = listVisible(selectChangedSecrets({ wanted: manifests, existing: live }), manifests);
  // Records without `earlierSecrets` have the passwords of commands only in the commands, so a missing one has been replaced.
  const services = record.earlierSecrets === undefined ? manifests.filter(hasPods).map(serviceOf) : [];
  const moved = present.filter(
    ({ name, service }) => name.startsWith(movedPasswordPrefix) && services.includes(service),
  );
  const missing = moved
    .filter((one) => listVisible([one], manifests).length === 0)
    .map(({ name }) => nameInFiles(name));
  return [
    ...[...new Set([...replaced, ...missing])].map((name) => ({
      name: nameRisk('old-secret', name),
      harm: `a command, health check, hook, label or config of that release would bring back a replaced value of ${name}`,
      safeWay,
    })),
    ...[...new Set(exposed).difference(new Set(listVisible(present, live)))].map((name) => ({
      name: nameRisk('visible-secret', name),
      harm: `viewers of the namespace could read the present value of ${name} in the objects of that release`,
      safeWay,
    })),
  ];
}

function listVisible(values: readonly SecretValue[], objects: readonly LiveObject[]): string[] {
  const passwords = collectPasswords(values.map((one) => [nameInFiles(one.name), one.value]));
  return [...locateVisiblePasswords(passwords, objects).keys()];
}
