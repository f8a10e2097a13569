import { createProject, generateTypes, loadManifests, readCrds } from '#operator-project';
import { formatYaml } from '#yaml-printer';

/** `nestor operator new` and `nestor microservice new` */
export async function newProject(kind: 'operator' | 'microservice', path: string): Promise<void> {
  await createProject(kind, path);
  console.log(`Created ${path}. Next:\n\n  cd ${path}\n  npm install\n  npm test`);
}

/** `nestor operator manifests` */
export function printManifests(module: string | undefined, options: object): void {
  const documents = loadManifests(module, options).map((object) => formatYaml(object));
  process.stdout.write(documents.join('---\n'));
}

/** `nestor operator types` */
export async function printTypes(files: readonly string[]): Promise<void> {
  process.stdout.write(generateTypes(await readCrds(files)));
}
