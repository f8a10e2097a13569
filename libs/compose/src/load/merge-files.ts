import { dirname, join } from 'node:path';
import { ComposeError, type Position, positionOf } from '../problems';
import { isReadableAsFile, readText } from './files';
import { type Interpolation } from './interpolate';
import { type ComposeFile, fileShape, jobShape, type Service, serviceShape } from './keys';
import { withEnvFiles } from './locate';
import { type Shape, suggestion } from './shapes';
import { parseYamlTrees, type YamlNode } from './yaml-tree';

const MAX_CHAIN = 100;

type Section = 'services' | 'jobs';

const sections: Record<Section, { readonly noun: string; readonly shape: Shape<Service> }> = {
  services: { noun: 'service', shape: serviceShape },
  jobs: { noun: 'job', shape: jobShape },
};

interface Scope extends Interpolation {
  readonly directory: string;
  /** The files that are being included, outermost first. */
  readonly including: readonly string[];
}

/** Merges documents in order, each with its `include` and `extends` resolved. @throws ComposeError */
export function mergeDocuments(documents: readonly YamlNode[], scope: Scope): ComposeFile {
  let merged: ComposeFile = {};
  for (const document of documents) merged = merge(fileShape, merged, resolveDocument(document, scope));
  return merged;
}

function merge<T>(shape: Shape<T>, earlier: T, later: T): T {
  return shape.merge?.(earlier, later) ?? later;
}

function decodeDocument(document: YamlNode, scope: Scope): ComposeFile {
  const [first] = document.kind === 'mapping' && !document.entries.has('services') ? document.entries.values() : [];
  if (first?.kind === 'mapping' && (first.entries.has('image') || first.entries.has('build')) && isVersion1(document))
    throw new ComposeError(first.position, 'this is the format of version 1; put the services under "services:"');
  return fileShape.decode(document, { ...scope, path: '' });
}

function isVersion1(document: YamlNode): boolean {
  const keys = document.kind === 'mapping' ? [...document.entries.keys()] : [];
  return keys.every((key) => !key.startsWith('x-') && fileShape.fields?.[key] === undefined);
}

function resolveDocument(document: YamlNode, scope: Scope): ComposeFile {
  const { include = [], ...own } = decodeDocument(document, scope);
  let included: ComposeFile = {};
  for (const entry of include) included = merge(fileShape, loadIncluded(entry, scope), included);
  const file = merge(fileShape, included, own);
  const resolve = (section: Section): Record<string, Service> => {
    const resolved: Record<string, Service> = { ...file[section] };
    for (const name of Object.keys(resolved)) resolved[name] = extended(file, section, name, scope, []);
    return resolved;
  };
  return {
    ...file,
    ...(file.services && { services: resolve('services') }),
    ...(file.jobs && { jobs: resolve('jobs') }),
  };
}

/** An included file is a project of its own, with its own directory and `.env`. */
function loadIncluded(entry: NonNullable<ComposeFile['include']>[number], scope: Scope): ComposeFile {
  const position = positionOf(entry);
  const [main = ''] = entry.path;
  if (scope.including.includes(main)) throw new ComposeError(position, `${main} includes itself`);
  if (scope.including.length === MAX_CHAIN)
    throw new ComposeError(position, `include is nested more than ${MAX_CHAIN} levels deep`);
  const directory = entry.project_directory ?? dirname(main);
  const envFiles = entry.env_file ?? [join(directory, '.env')].filter(isReadableAsFile);
  const lookup = withEnvFiles(scope.lookup, envFiles, scope.note);
  const documents = entry.path.flatMap((file) => readDocuments(file, position));
  return mergeDocuments(documents, { ...scope, lookup, directory, including: [...scope.including, main] });
}

function readDocuments(file: string, position: Position | undefined): YamlNode[] {
  return parseYamlTrees(readText(file, position), file);
}

/** @param visited the positions of the `extends` keys that have led here */
function extended(
  file: ComposeFile,
  section: Section,
  name: string,
  scope: Scope,
  visited: readonly string[],
): Service {
  const { noun, shape } = sections[section];
  const { extends: base, ...own }: Service = file[section]?.[name] ?? {};
  if (base === undefined) return own;
  const position = positionOf(own, 'extends');
  const step = `${position?.file}:${name}`;
  if (visited.includes(step)) throw new ComposeError(position, `the ${noun} ${name} extends itself`);
  if (visited.length === MAX_CHAIN)
    throw new ComposeError(position, `extends is nested more than ${MAX_CHAIN} levels deep`);
  const baseFile = base.file === undefined ? file : loadBase(base.file, position, scope);
  const known = Object.keys(baseFile[section] ?? {});
  if (!known.includes(base.service)) {
    const problem = `there is no ${noun} ${base.service} in ${base.file ?? 'this file'}`;
    throw new ComposeError(position, `${section}.${name}.extends: ${problem}${suggestion(base.service, known)}`);
  }
  return merge(shape, extended(baseFile, section, base.service, scope, [...visited, step]), own);
}

/** Paths in a file that is extended are relative to that file. */
function loadBase(path: string, position: Position | undefined, scope: Scope): ComposeFile {
  return readDocuments(path, position)
    .map((document) => decodeDocument(document, { ...scope, directory: dirname(path) }))
    .reduce((earlier, later) => merge(fileShape, earlier, later), {});
}
