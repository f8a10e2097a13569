// A secret that a CI job does not get is an empty variable, and an application may then accept any password.
import { type ConfigMap } from '#api';
import { type Manifest, objectId, type Project } from '#compose';
import { jsonEquals } from '#machinery';
import { nameRisk, type Risk } from '#plans';
import { hasData } from '../control/snapshot';
import { containersOf } from '../state/image-facts';
import { asJob, hasPods, type LiveObject, serviceOf } from '../state/project-objects';
import { isSecretVariable, listSecretValues, readVariables } from '../state/variables';

/** A project that runs with its empty values already meets no question until one of its settings changes. */
export function findEmptyValueRisks(
  project: Project,
  wanted: readonly Manifest[],
  existing: readonly LiveObject[],
): Risk[] {
  const changed = wanted.filter((one) => {
    const live = existing.find((other) => objectId(other) === objectId(one));
    return !jsonEquals(readSettings(one, [...wanted, ...existing]), live && readSettings(live, existing));
  });
  if (changed.length === 0) return [];
  const variables = project.emptyVariables
    .filter(({ name, isSet }) => !isSet || isSecretVariable(name, ''))
    .map(({ name, isSet }) => ({
      name: nameRisk('empty-value', name),
      harm: `the variable ${name} is ${isSet ? 'empty' : 'not set'}, so the services would get an empty value`,
      safeWay: `Set it, or write \${${name}:-} in the file if it may be empty`,
    }));
  const secrets = listSecretValues(changed.filter(hasData))
    .filter(({ value }) => value === '')
    .map(({ name }) => ({
      name: nameRisk('empty-value', name),
      harm: `the secret ${name} would be empty`,
      safeWay: 'Give its file or variable a value; in CI, check that the job gets that secret',
    }));
  return [...variables, ...secrets];
}

/** The parts of an object into which variables are usually interpolated. Undefined if it has none. */
function readSettings(object: LiveObject, sources: readonly LiveObject[]): unknown {
  if (hasData(object)) return serviceOf(object) === undefined ? ((object as ConfigMap).data ?? {}) : undefined;
  if (!hasPods(object)) return undefined;
  const commands = containersOf(asJob(object).spec?.template).map(({ command = [], args = [] }) => [command, args]);
  return [Object.fromEntries(readVariables(object, sources)), commands];
}
