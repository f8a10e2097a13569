import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readManifestSet } from './read-manifests';

const document = 'apiVersion: v1\nkind: ConfigMap\n';

it.each([
  [`${document}---\n${document}`, [2, 5]],
  [`# comment\n---\n${document}---\n# empty\n--- # comment\n${document}`, [4, 9]],
  [`%YAML 1.1\n---\n${document}---\n${document}`, [4, 7]],
  [`${document}...\n${document}`, [2, 5]],
])('finds the lines of a field in each document of %j', async (text, lines) => {
  const directory = await mkdtemp(join(tmpdir(), 'manifests-'));
  try {
    await writeFile(join(directory, 'a.yaml'), text);
    const { manifests } = await readManifestSet([directory], { namespace: 'default' });
    expect(manifests.map((manifest) => manifest.locate(['kind']).line)).toEqual(lines);
  } finally {
    await rm(directory, { recursive: true });
  }
});
