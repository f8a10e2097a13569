import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { components } from '../../apps/components';
import { clusterSchema } from '../../apps/composition/src/config/json-schema';
import { settingsSections } from './settings-tables';

const root = join(__dirname, '../..');
const page = join(root, 'docs/reference/configuration.md');

/** The text before the sections is written by hand. */
const firstSection = '## Keys of cluster.yaml\n';

describe('docs/reference/configuration.md', () => {
  it('covers every component that has a process of its own', () => {
    const mains = readdirSync(join(root, 'apps')).filter(
      (app) => app !== 'nestor' && existsSync(join(root, 'apps', app, 'main.ts')),
    );
    expect(components.map(({ name }) => name).sort()).toEqual(mains.sort());
  });

  it('matches the settings in the code (UPDATE_DOCS=true writes it)', () => {
    const text = readFileSync(page, 'utf8');
    const expected = text.slice(0, text.indexOf(firstSection)) + settingsSections();
    if (process.env['UPDATE_DOCS'] === 'true') writeFileSync(page, expected);
    else expect(text).toBe(expected);
  });
});

it('docs/cluster.schema.json matches the declarations (UPDATE_DOCS=true writes it)', () => {
  const file = join(root, 'docs/cluster.schema.json');
  const expected = `${JSON.stringify(clusterSchema(), null, 2)}\n`;
  if (process.env['UPDATE_DOCS'] === 'true') writeFileSync(file, expected);
  else expect(readFileSync(file, 'utf8')).toBe(expected);
});
