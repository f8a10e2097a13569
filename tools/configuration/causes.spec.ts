import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type ProblemDefinition, problemDefinitions, stepDefinitions } from '#diagnosis';

it('docs/reference/causes.md lists every cause (UPDATE_DOCS=true writes it)', () => {
  const file = join(__dirname, '../../docs/reference/causes.md');
  const text = readFileSync(file, 'utf8');
  const rows = Object.entries<ProblemDefinition>(problemDefinitions).map(([id, { summary, steps = [] }]) => {
    const commands = steps.map((step) => `\`${stepDefinitions[step].command}\``).join(', ');
    return `| \`${id}\` | ${summary.replaceAll(/\{(\w+)\}/g, '_$1_')} | ${commands} |`;
  });
  const table = ['<!-- prettier-ignore -->', '| id | what it says | its steps |', '| --- | --- | --- |', ...rows].join(
    '\n',
  );
  const expected = text.replace(/(?<=<!-- causes -->\n).*(?=<!-- \/causes -->)/s, () => `\n${table}\n\n`);
  expect(expected).toContain(table);
  if (process.env['UPDATE_DOCS'] === 'true') writeFileSync(file, expected);
  else expect(text).toBe(expected);
});
