// Finds the suites, as `testMatch` in jest.config.cjs does. Asking jest would take seconds before each run.
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { type JestRun, root } from './job';

const PROJECTS = {
  unit: { folders: ['apps', 'libs', 'tools'], pattern: /\.spec\.tsx?$/ },
  e2e: { folders: ['test'], pattern: /\.spec\.ts$/ },
  long: { folders: ['test'], pattern: /\.long\.ts$/ },
};

/** The paths of a jest project's suites, sorted. */
export function listSuites(project: JestRun['project']): string[] {
  const { folders, pattern } = PROJECTS[project];
  const files = folders.flatMap((folder) => [...listFiles(folder)]);
  return files.filter((path) => pattern.test(path)).sort();
}

/** The files below a folder of the checkout, except installed packages. */
export function* listFiles(folder: string): Generator<string> {
  if (!existsSync(join(root, folder))) return;
  for (const entry of readdirSync(join(root, folder), { withFileTypes: true })) {
    const path = `${folder}/${entry.name}`;
    if (!entry.isDirectory()) yield path;
    else if (entry.name !== 'node_modules') yield* listFiles(path);
  }
}
