import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { errorMessage, isObject } from '#machinery';
import { convertProject } from '../convert/convert-project';
import { localCluster, withFiles } from '../project.fixture';
import { fileShape } from './keys';
import { loadProject } from './load-project';
import { type Shape } from './shapes';

const directory = join(__dirname, '../../../../test/engine/compose/projects/every-key');
const example = parse(readFileSync(join(directory, 'compose.yaml'), 'utf8'), { version: '1.1' }) as object;

/** The keys that have no keys below them. `*` stands for a name or an index. */
function leavesOf(shape: Shape<unknown>, path: readonly string[]): { path: string[]; shape: Shape<unknown> }[] {
  if (shape.fields) return Object.entries(shape.fields).flatMap(([key, inner]) => leavesOf(inner, [...path, key]));
  return shape.item?.fields ? leavesOf(shape.item, [...path, '*']) : [{ path: [...path], shape }];
}

function pathsOf(shape: Shape<unknown>, path: readonly string[]): { path: string; shape: Shape<unknown> }[] {
  if (shape.item) return pathsOf(shape.item, [...path, '*']);
  return Object.entries(shape.fields ?? {}).flatMap(([key, inner]) => [
    { path: [...path, key].join('.'), shape: inner },
    ...pathsOf(inner, [...path, key]),
  ]);
}

function readSpecifiedKeys(): string[] {
  const [, ...sections] = readFileSync(join(__dirname, 'specification-keys.txt'), 'utf8').split('\n[');
  return sections.flatMap((section) => {
    const [places = '', keys = ''] = section.split(']\n');
    const prefixes = places === '' ? [''] : places.split(' ').map((place) => `${place}.`);
    return prefixes.flatMap((prefix) =>
      keys
        .trim()
        .split('\n')
        .map((key) => prefix + key),
    );
  });
}

/** The mappings of a file that have, or could have, the key at the end of the path. */
function parentsIn(value: unknown, [key = '', ...rest]: readonly string[]): Record<string, unknown>[] {
  if (typeof value !== 'object' || value === null) return [];
  if (rest.length === 0) return isObject(value) ? [value] : [];
  const children = key === '*' ? Object.values(value) : [(value as Record<string, unknown>)[key]];
  return children.flatMap((child) => parentsIn(child, rest));
}

/** All that Nestor makes of a file: the plan and the notes, or an error. */
function resultOf(file: object): string {
  return withFiles(JSON.stringify(file), (cwd) => {
    const notes: string[] = [];
    const note = (_: unknown, message: string): void => void notes.push(message);
    try {
      const project = loadProject({
        cwd,
        projectDirectory: directory,
        files: ['compose.yaml'],
        env: { TOKEN: 't' },
        note,
      });
      const result = JSON.stringify([convertProject({ project, target: localCluster, note }), notes]);
      return result.replaceAll(cwd, '');
    } catch (error) {
      return `Error: ${errorMessage(error)}`;
    }
  });
}

// `develop` is for `watch`, and `x-nestor` is for servers. These, jobs and the containers of hooks have their own tests.
const leaves = leavesOf(fileShape, []).filter(
  ({ path }) => !['develop', 'x-nestor', 'jobs', 'pre_start'].some((key) => path.includes(key)),
);
const complete = resultOf(example);

it('has the keys of the specification, and no others', () => {
  const specified = readSpecifiedKeys();
  const known = pathsOf(fileShape, []).filter(({ path }) => !path.includes('x-nestor'));
  // Nestor does not read the value of a key that it does not honour.
  const unread = known.flatMap(({ path, shape }) => (shape.limitation ? `${path}.` : []));
  const read = specified.filter((path) => !unread.some((prefix) => path.startsWith(prefix)));
  expect(known.map(({ path }) => path).sort()).toEqual(read.sort());
});

it('converts the example', () => expect(complete).toContain('"kind":"Deployment"'));

it('gives every honoured key an effect', () => {
  const hasEffect = (path: readonly string[]): boolean =>
    parentsIn(example, path).some((parent, index) => {
      const key = path.at(-1) ?? '';
      if (!(key in parent)) return false;
      const file = structuredClone(example);
      delete parentsIn(file, path)[index]?.[key];
      return resultOf(file) !== complete;
    });
  const ignored = leaves.filter(({ path, shape }) => shape.limitation === undefined && !hasEffect(path));
  // The specification says that `version` means nothing. The only effect of the other keys is an error, which the example cannot have.
  expect(ignored.map(({ path }) => path.join('.'))).toEqual([
    'version',
    'services.*.volumes.*.bind.create_host_path',
    'networks.*.driver',
    'volumes.*.driver',
  ]);
});

it('reports every other key', () => {
  const isReported = (path: readonly string[], reason: string): boolean => {
    const file = structuredClone(example);
    const key = path.at(-1) ?? '';
    for (const parent of parentsIn(file, path)) parent[key] = '1';
    return new RegExp(`${key} (has no effect|is not supported): ${reason.slice(0, 10)}`).test(resultOf(file));
  };
  const silent = leaves.filter(
    ({ path, shape: { limitation } }) =>
      limitation && limitation.severity !== 'none' && !isReported(path, limitation.reason),
  );
  expect(silent.map(({ path }) => path.join('.'))).toEqual([]);
});
