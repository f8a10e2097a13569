import { type StepDefinition, stepDefinitions } from '#diagnosis';
import { program } from './cli';
import { commandPath, commandsOf, hasOption } from './cluster-options';

it('gives --ssh to each command that a problem advises for a machine', () => {
  const withSsh = commandsOf(program())
    .filter((command) => hasOption(command, '--ssh'))
    .map((command) => `nestor ${commandPath(command)} `);
  const advised = Object.values<StepDefinition>(stepDefinitions)
    .filter(({ runsOn, command }) => runsOn !== 'api' && command.startsWith('nestor '))
    .map(({ command }) => `${command} `);
  expect(advised).toContain('nestor store status ');
  expect(advised.filter((command) => !withSsh.some((path) => command.startsWith(path)))).toEqual([]);
});
