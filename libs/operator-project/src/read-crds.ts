import { readFile } from 'node:fs/promises';
import { text } from 'node:stream/consumers';
import { type CustomResourceDefinition } from '#api';
import { errorMessage, isObject, type JsonValue, parseYamlDocuments, UserError } from '#machinery';

/** Reads the CRDs in files and in standard input (`-`). Throws a UserError if it cannot. */
export async function readCrds(files: readonly string[]): Promise<CustomResourceDefinition[]> {
  const crds: CustomResourceDefinition[] = [];
  for (const file of files) crds.push(...(await readDocuments(file)).flatMap((document) => crdsIn(document, file)));
  if (crds.length === 0) throw new UserError(`there is no CustomResourceDefinition in ${files.join(', ')}`);
  return crds;
}

async function readDocuments(file: string): Promise<JsonValue[]> {
  try {
    return parseYamlDocuments(await (file === '-' ? text(process.stdin) : readFile(file, 'utf8')));
  } catch (error) {
    throw new UserError(`cannot read ${file}: ${errorMessage(error)}`, { cause: error });
  }
}

/** Skips other objects: a release of an operator has its CRDs in one file with all the rest. */
function crdsIn(document: JsonValue, file: string): CustomResourceDefinition[] {
  if (!isObject(document)) return [];
  if (Array.isArray(document['items'])) return document['items'].flatMap((item) => crdsIn(item, file));
  if (document['kind'] !== 'CustomResourceDefinition') return [];
  const crd = document as unknown as CustomResourceDefinition;
  const { apiVersion, metadata, spec } = crd as Partial<CustomResourceDefinition>;
  if (apiVersion !== 'apiextensions.k8s.io/v1' || !spec?.names?.kind || !Array.isArray(spec.versions)) {
    throw new UserError(`${file}: ${metadata?.name} is not a CRD of apiextensions.k8s.io/v1 with names and versions`);
  }
  return [crd];
}
