import { parse } from 'yaml';
import { type DeepReadonly, encodeJson, type JsonValue } from '#machinery';
import { formatYaml } from '#yaml-printer';
import {
  type CommandOverrider,
  type FieldOverrider,
  type ImageOverrider,
  type MapOverrider,
  type Overriders,
} from '../api/types';
import { overrideImage } from './image-name';
import { escapePointer, patchJson, type PointerOperation, valueAt } from './json-pointer';

/** Kinds whose images, commands and arguments can be overridden, with the path of their containers. */
const containerPaths: Readonly<Record<string, string>> = {
  Pod: '/spec/containers',
  ReplicaSet: '/spec/template/spec/containers',
  Deployment: '/spec/template/spec/containers',
  StatefulSet: '/spec/template/spec/containers',
  DaemonSet: '/spec/template/spec/containers',
  Job: '/spec/template/spec/containers',
};

type Operations = readonly PointerOperation[];

/** Changes a manifest, in the order that Karmada documents. Returns a new one. @throws Error if an override does not fit the manifest */
export function applyOverriders(manifest: JsonValue, overriders: DeepReadonly<Overriders>): JsonValue {
  const steps: readonly ((current: JsonValue) => Operations)[] = [
    ...(overriders.imageOverrider ?? []).map((each) => (current: JsonValue) => imageOperations(current, each)),
    ...(overriders.commandOverrider ?? []).map(
      (each) => (current: JsonValue) => wordOperations(current, 'command', each),
    ),
    ...(overriders.argsOverrider ?? []).map((each) => (current: JsonValue) => wordOperations(current, 'args', each)),
    ...(overriders.labelsOverrider ?? []).map((each) => (current: JsonValue) => mapOperations(current, 'labels', each)),
    ...(overriders.annotationsOverrider ?? []).map(
      (each) => (current: JsonValue) => mapOperations(current, 'annotations', each),
    ),
    ...(overriders.fieldOverrider ?? []).map((each) => (current: JsonValue) => textOperations(current, each)),
    () => (overriders.plaintext ?? []) as Operations,
  ];
  return steps.reduce((current, step) => patchJson(current, step(current)), manifest);
}

function containersOf(manifest: JsonValue): readonly { readonly path: string; readonly container: JsonValue }[] {
  const kind = valueAt(manifest, '/kind');
  const path = typeof kind === 'string' ? containerPaths[kind] : undefined;
  const containers = path === undefined ? undefined : valueAt(manifest, path);
  return Array.isArray(containers)
    ? containers.map((container, index) => ({ path: `${path}/${index}`, container }))
    : [];
}

function imageOperations(manifest: JsonValue, overrider: DeepReadonly<ImageOverrider>): Operations {
  const { predicate } = overrider;
  const paths = predicate === undefined ? containersOf(manifest).map(({ path }) => `${path}/image`) : [predicate.path];
  return paths.map((path) => {
    const image = valueAt(manifest, path);
    if (typeof image !== 'string') throw new Error(`imageOverrider: there is no image at ${path}`);
    return { path, operator: 'replace', value: overrideImage(image, overrider) };
  });
}

function wordOperations(
  manifest: JsonValue,
  field: 'command' | 'args',
  { containerName, operator, value = [] }: DeepReadonly<CommandOverrider>,
): Operations {
  return containersOf(manifest)
    .filter(({ container }) => valueAt(container, '/name') === containerName)
    .map(({ path, container }) => {
      const current = valueAt(container, `/${field}`);
      const words = Array.isArray(current) ? current : [];
      const next =
        operator === 'add'
          ? [...words, ...value]
          : words.filter((word) => typeof word !== 'string' || !value.includes(word));
      return { path: `${path}/${field}`, operator: 'add', value: next };
    });
}

function mapOperations(
  manifest: JsonValue,
  field: 'labels' | 'annotations',
  { operator, value }: DeepReadonly<MapOverrider>,
): Operations {
  const path = `/metadata/${field}`;
  const hasMap = valueAt(manifest, path) !== undefined;
  const pathOf = (name: string): string => `${path}/${escapePointer(name)}`;
  const entries = Object.entries(value).filter(
    ([name]) => operator === 'add' || valueAt(manifest, pathOf(name)) !== undefined,
  );
  return [
    ...(hasMap || entries.length === 0 ? [] : [{ path, operator: 'add', value: {} } as const]),
    ...entries.map(([name, text]) => ({ path: pathOf(name), operator, value: text })),
  ];
}

/** Changes a JSON or YAML document inside a text field, such as a file in a ConfigMap. */
function textOperations(manifest: JsonValue, { fieldPath, json, yaml }: DeepReadonly<FieldOverrider>): Operations {
  const text = valueAt(manifest, fieldPath);
  if (typeof text !== 'string') throw new Error(`fieldOverrider: there is no text at ${fieldPath}`);
  const operations = (json ?? yaml ?? []).map(({ subPath, operator, value }) => ({
    path: subPath,
    operator,
    value: value as JsonValue,
  }));
  const document = (json === undefined ? parse(text) : JSON.parse(text)) as JsonValue;
  const changed = patchJson(document, operations);
  return [
    { path: fieldPath, operator: 'replace', value: json === undefined ? formatYaml(changed) : encodeJson(changed) },
  ];
}
