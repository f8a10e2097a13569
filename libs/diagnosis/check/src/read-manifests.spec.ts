import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { readManifestSet, type ReadOptions } from './read-manifests';
import { runRenderer } from './renderer';

jest.mock('./renderer');

const document = 'apiVersion: v1\nkind: ConfigMap\n';
const named = (name: string): string => `${document}metadata:\n  name: ${name}\n`;

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'manifests-'));
  jest.mocked(runRenderer).mockReset();
});
afterEach(() => rmSync(directory, { recursive: true }));

function read(files: Record<string, string>, options: Partial<ReadOptions> = {}) {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
  return readManifestSet([directory], { namespace: 'default', ...options });
}

/** The place of each object's name, as `file:line`. */
async function places(files: Record<string, string>, options?: Partial<ReadOptions>): Promise<string[]> {
  const { manifests } = await read(files, options);
  return manifests
    .map((manifest) => manifest.locate(['metadata', 'name']))
    .map(({ file, line }) => `${relative(directory, file).replaceAll('\\', '/')}:${line}`);
}

it.each([
  [`${document}---\n${document}`, [2, 5]],
  [`# comment\n---\n${document}---\n# empty\n--- # comment\n${document}`, [4, 9]],
  [`%YAML 1.1\n---\n${document}---\n${document}`, [4, 7]],
  [`${document}...\n${document}`, [2, 5]],
])('finds the lines of a field in each document of %j', async (text, lines) => {
  const { manifests } = await read({ 'a.yaml': text });
  expect(manifests.map((manifest) => manifest.locate(['kind']).line)).toEqual(lines);
});

it('locates the items of a list, and a missing field at its closest ancestor', async () => {
  const list = 'apiVersion: v1\nkind: List\nitems:\n- apiVersion: v1\n  kind: Pod\n  metadata:\n    labels: {}\n';
  expect(await places({ 'a.yaml': list })).toEqual(['a.yaml:6']);
});

it('returns invalid YAML and documents without a kind with their lines', async () => {
  const { manifests, unparsed } = await read({
    'a.yaml': `${document}---\nreplicas: 1\n`,
    'b.yaml': 'a: 1\nb: c: d\n',
  });
  expect(manifests).toHaveLength(1);
  expect(unparsed).toMatchObject([
    { file: join(directory, 'a.yaml'), line: 4, message: 'the document has no apiVersion or no kind' },
    { file: join(directory, 'b.yaml'), line: 2 },
  ]);
});

it('reads subdirectories only on request, and skips files that are no manifests', async () => {
  const names = ['a.yml', 'sub/b.yaml', 'compose.yaml', 'package.json', 'notes.txt', 'node_modules/c.yaml'];
  const files = Object.fromEntries(names.map((name) => [name, named('x')]));
  expect(await places(files)).toEqual(['a.yml:4']);
  expect(await places(files, { recursive: true })).toEqual(['a.yml:4', 'sub/b.yaml:4']);
});

it.each<[Record<string, string>, Partial<ReadOptions>, string]>([
  [{ 'sub/a.yaml': document }, {}, '-R also reads subdirectories'],
  [{ 'a.yaml': document }, { set: ['a=1'] }, 'need one chart, and the paths have 0'],
  [{ 'a.yaml': document }, { apiVersions: ['example.com/v1'] }, '--api-versions needs a chart'],
])('rejects the files %j with the options %j', async (files, options, message) => {
  await expect(read(files, options)).rejects.toThrow(message);
});

it('locates the objects of a chart in their templates', async () => {
  jest.mocked(runRenderer).mockResolvedValue(`---\n# Source: shop/templates/a.yaml\n${named('web')}`);
  const files = { 'Chart.yaml': 'name: shop', 'templates/a.yaml': `{{ if true }}\n${named('{{ .Release.Name }}')}` };
  expect(await places(files, { recursive: true })).toEqual(['templates/a.yaml:5']);
});

describe('kustomizations', () => {
  const overlay = 'resources: [../base]';
  const files = {
    'base/kustomization.yaml': 'resources: [a.yaml]',
    'base/a.yaml': named('web'),
    'prod/kustomization.yaml': overlay,
  };
  beforeEach(() => jest.mocked(runRenderer).mockResolvedValue(named('prod-web')));

  it('renders a base only as a part of its overlay, and locates objects in their resource files', async () => {
    expect(await places(files, { recursive: true })).toEqual(['base/a.yaml:4']);
    expect(jest.mocked(runRenderer).mock.calls.map(([, , args]) => args)).toEqual([
      ['kustomize', join(directory, 'prod')],
    ]);
  });

  it('refuses two overlays that define the same object', async () => {
    await expect(read({ ...files, 'staging/kustomization.yaml': overlay }, { recursive: true })).rejects.toThrow(
      'both define the ConfigMap prod-web; check one at a time',
    );
  });

  it('runs no program with --no-render', async () => {
    expect(await places(files, { recursive: true, render: false })).toEqual(['base/a.yaml:4']);
    expect(runRenderer).not.toHaveBeenCalled();
  });
});
