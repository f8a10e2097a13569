import { existsSync } from 'node:fs';
import { readdir, readFile, stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { errorMessage, type KubernetesObject, parseYamlDocuments } from '#machinery';

const MANIFEST_FILE = /[.](ya?ml|json)$/;
/** Other objects depend on these, and the names of files say nothing about that. */
const FIRST_KINDS: readonly unknown[] = ['CustomResourceDefinition', 'Namespace'];

/** Reads the objects of texts, files, folders and objects, in order. Throws an `Error` that names the file, line or document. */
export async function readManifests(manifests: unknown): Promise<KubernetesObject[]> {
  const objects: KubernetesObject[] = [];
  for (const [index, source] of [manifests].flat().entries()) {
    if (typeof source !== 'string') objects.push(...flatten(source, `object ${index + 1}`));
    else objects.push(...(isPath(source) ? await readPath(resolve(source)) : parse(source)));
  }
  return objects;
}

/** Whether a text is a reference such as `deployment/web`, and not a manifest or a path. */
export function isReference(text: string): boolean {
  const isFile = existsSync(MANIFEST_FILE.test(text) ? dirname(text) : text);
  return /^\w[\w.-]*\/[^\s/]+$/.test(text) && !isFile;
}

/** A manifest has several lines, or is a flow mapping. */
function isPath(text: string): boolean {
  return /^(?!---)[^\s{[#][^\n]*$/.test(text) && !text.includes(': ');
}

async function readPath(path: string): Promise<KubernetesObject[]> {
  if (!existsSync(path)) throw new Error(`${path} does not exist: relative paths start at ${process.cwd()}`);
  if (!(await stat(path)).isDirectory()) return readOne(path);
  const files = (await readdir(path, { recursive: true })).filter((file) => MANIFEST_FILE.test(file)).sort();
  if (files.length === 0) throw new Error(`${path} has no .yaml, .yml or .json files`);
  const objects: KubernetesObject[] = [];
  for (const file of files) objects.push(...(await readOne(join(path, file))));
  const isFirst = ({ kind }: KubernetesObject): boolean => FIRST_KINDS.includes(kind);
  return [...objects.filter(isFirst), ...objects.filter((object) => !isFirst(object))];
}

async function readOne(file: string): Promise<KubernetesObject[]> {
  if (/^(kustomization|Chart)[.]ya?ml$/.test(basename(file)))
    throw new Error(`${file} is no manifest: pass the output of \`kubectl kustomize\` or \`helm template\``);
  try {
    return parse(await readFile(file, 'utf8'));
  } catch (error) {
    throw new Error(`${file}: ${errorMessage(error)}`, { cause: error });
  }
}

function parse(text: string): KubernetesObject[] {
  return parseYamlDocuments(text).flatMap((value, index) =>
    value === null ? [] : flatten(value, `document ${index + 1}`),
  );
}

/** Replaces a list with its items. Throws an `Error` if a value is not an API object. */
function flatten(value: unknown, where: string): KubernetesObject[] {
  const object = value as (KubernetesObject & { readonly items?: readonly unknown[] }) | null;
  if (typeof object !== 'object' || object === null || object.kind === undefined || object.apiVersion === undefined)
    throw new Error(`${where} has no apiVersion and kind`);
  if (!object.kind.endsWith('List') || !Array.isArray(object.items)) return [object];
  return object.items.flatMap((item, index) => flatten(item, `${where}, item ${index + 1}`));
}
