import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { program } from '../../apps/nestor/src/cli/cli';
import { cliReference } from './cli-reference';

it('docs/reference/cli.md matches the commands (UPDATE_DOCS=true writes it)', () => {
  const file = join(__dirname, '../../docs/reference/cli.md');
  const expected = cliReference(program());
  if (process.env['UPDATE_DOCS'] === 'true') writeFileSync(file, expected);
  else expect(readFileSync(file, 'utf8')).toBe(expected);
});
