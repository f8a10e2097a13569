import { readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { errorMessage, isObject, parseYamlDocuments } from '#machinery';
import { type Manifest, type ManifestSet, parseManifests } from './manifests';
import { runRenderer } from './renderer';

export const kustomizationFile = /(^|\/)(kustomization\.ya?ml|Kustomization)$/;

/** Renders a kustomization, and locates its objects in their resource files. */
export async function renderKustomization(file: string): Promise<ManifestSet> {
  const { manifests, unparsed } = parseManifests(
    file,
    await runRenderer(file, 'kubectl', ['kustomize', resolve(dirname(file))]),
  );
  const nameOf = ({ object }: Manifest): string => object.metadata?.name ?? '';
  const originals = inputsOf(file)
    .flatMap((input) => parseManifests(input, readFileSync(input, 'utf8')).manifests)
    .sort((a, b) => nameOf(b).length - nameOf(a).length);
  const located = manifests.map((rendered): Manifest => {
    const { object } = rendered;
    // Kustomize may have added a prefix and a suffix to the name.
    const original = originals.find((one) => one.object.kind === object.kind && nameOf(rendered).includes(nameOf(one)));
    return { object, locate: (field) => original?.locate(field) ?? { file, line: 1 } };
  });
  return { manifests: located, unparsed };
}

/** The local resource files and kustomizations that a kustomization includes, at any depth. kubectl reports those that are missing. */
export function inputsOf(file: string, visited = new Set([realpathSync(file)])): string[] {
  return referencesIn(file).flatMap((path) => {
    const stats = statSync(path, { throwIfNoEntry: false });
    if (!stats?.isDirectory()) return stats === undefined ? [] : [path];
    const nested = readdirSync(path)
      .map((name) => join(path, name))
      .find((one) => kustomizationFile.test(one));
    if (nested === undefined || visited.has(realpathSync(nested))) return [];
    return [nested, ...inputsOf(nested, visited.add(realpathSync(nested)))];
  });
}

function referencesIn(file: string): string[] {
  try {
    const [content] = parseYamlDocuments(readFileSync(file, 'utf8'));
    const entries = ['resources', 'bases', 'components'].flatMap((key): unknown =>
      isObject(content) ? content[key] : [],
    );
    return entries.filter((entry) => typeof entry === 'string').map((entry) => join(dirname(file), entry));
  } catch (error) {
    throw new Error(`${file}: ${errorMessage(error)}`, { cause: error });
  }
}
