// A secret that a CI job does not get is an empty variable, and an application may then accept any password.
import { type ConfigMap } from '#api';
import { labelValue, type Manifest, objectId, type Project } from '#compose';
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
    .filter(({ name, isSet, fallback }) => fallback === undefined && (!isSet || isSecretVariable(name, '')))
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
  const changes = changed.filter(hasPods).flatMap((one) => listChangedValues(one, wanted, existing));
  const emptied = variables.length > 0 ? [] : findEmptiedValues(project, changes);
  return [
    ...variables,
    ...secrets,
    ...emptied,
    ...findDefaultPasswords(project, changes),
    ...findUnsetPassThroughs(project, existing),
  ];
}

interface ChangedValue {
  readonly name: string;
  readonly before: string;
  readonly after: string;
}

function listChangedValues(
  workload: Manifest,
  wanted: readonly Manifest[],
  existing: readonly LiveObject[],
): ChangedValue[] {
  const live = existing.find((other) => objectId(other) === objectId(workload));
  const present = live && readVariables(live, existing);
  return [...readVariables(workload, [...wanted, ...existing])].flatMap(([name, [after = '']]) => {
    const [before] = present?.get(name) ?? [];
    return before === undefined || before === after ? [] : { name, before, after };
  });
}

/** The name of an empty variable need not show that it is a secret, but it takes a value away. */
function findEmptiedValues({ emptyVariables }: Project, changes: readonly ChangedValue[]): Risk[] {
  if (emptyVariables.every(({ fallback }) => fallback !== undefined)) return [];
  return changes
    .filter(
      ({ name, before, after }) => after === '' || (isSecretVariable(name, before) && !isSecretVariable(name, after)),
    )
    .map(({ name, after }) => ({
      name: nameRisk('empty-value', name),
      harm: `${name} would lose its ${after === '' ? 'value' : 'password'}`,
      safeWay: 'Set its variable for this command; in CI, check that the job gets that secret',
    }));
}

/** A variable without a value in `environment` takes that of the command, and is left out if the command has none. */
function findUnsetPassThroughs({ selected, services }: Project, existing: readonly LiveObject[]): Risk[] {
  return listSecretValues(existing)
    .filter(({ name, service, value }) => {
      const key = selected.find((one) => labelValue(one) === service);
      return key !== undefined && value !== '' && services[key]?.environment?.[name] === null;
    })
    .map(({ name, service }) => ({
      name: nameRisk('empty-value', name),
      harm: `the variable ${name} is not set, so ${service} would lose it`,
      safeWay: 'Set it for this command; in CI, check that the job gets that secret',
    }));
}

/** A file's default is for developers, and everybody who has the file knows it. */
function findDefaultPasswords({ emptyVariables }: Project, changes: readonly ChangedValue[]): Risk[] {
  const replacesPassword =
    (variable: string, fallback: string) =>
    ({ name, before, after }: ChangedValue): boolean =>
      isSecretVariable(name, before) &&
      (after === fallback ||
        (isSecretVariable(variable, fallback) && after.includes(fallback) && !before.includes(fallback)));
  return emptyVariables
    .filter(({ name, fallback }) => fallback && changes.some(replacesPassword(name, fallback)))
    .map(({ name }) => ({
      name: nameRisk('default-value', name),
      harm: `the variable ${name} has no value, so the file's default would replace the deployed password or key`,
      safeWay: 'Set it for this command; in CI, check that the job gets that secret',
    }));
}

/** The parts of an object into which variables are usually interpolated. Undefined if it has none. */
function readSettings(object: LiveObject, sources: readonly LiveObject[]): unknown {
  if (hasData(object)) return serviceOf(object) === undefined ? ((object as ConfigMap).data ?? {}) : undefined;
  if (!hasPods(object)) return undefined;
  const commands = containersOf(asJob(object).spec?.template).map(({ command = [], args = [] }) => [command, args]);
  return [Object.fromEntries(readVariables(object, sources)), commands];
}
