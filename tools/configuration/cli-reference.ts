import { type Command } from 'commander';
import { commandsOf } from '../../apps/nestor/src/cli/cluster-options';

const introduction = `# Command line

\`nestor COMMAND --help\` prints the same. [Choosing a cluster](choosing-a-cluster.md) explains \`--name\` and \`--context\`, and
[Configuration](configuration.md) the settings.

## Risks

A command that would do a harm which you have not asked for lists it as a risk in its plan. On a terminal, it asks. Otherwise it changes nothing, exits
with 1, and prints the flag that accepts the risk, such as \`--accept remove-service:worker\`.

- \`--accept NAME\` accepts one risk, and may be repeated. A name that the plan does not have has no effect.
- \`--yes\` accepts no risk, and neither does an answer in a pipe.
- \`--dry-run\` shows the risks with their names.
- The flags work in the same way with \`--context\` and \`--ssh\`. In the dashboard, you accept the risks of a plan by confirming it.

## Commands

<!-- Generated from apps/nestor/src/cli by: UPDATE_DOCS=true npx jest tools/configuration --selectProjects unit -->
`;

/** docs/reference/cli.md: a list of the commands, and the help of each. */
export function cliReference(root: Command): string {
  const commands = commandsOf(root).filter((one) => one !== root && isShown(one));
  const contents = commands.map((command) => {
    const path = pathOf(command);
    const indent = '  '.repeat(path.length - 2);
    return `${indent}- [\`${path.join(' ')}\`](#${path.join('-')})`;
  });
  return [introduction, `${contents.join('\n')}\n`, ...[root, ...commands].map(section)].join('\n');
}

/** The subcommands of a hidden command are hidden too. */
function isShown(command: Command): boolean {
  const { parent } = command;
  return parent === null || (parent.createHelp().visibleCommands(parent).includes(command) && isShown(parent));
}

function section(command: Command): string {
  let help = '';
  // Only `outputHelp` has the examples at the end.
  command.configureOutput({
    writeOut: (text) => (help += text),
    getOutHelpWidth: () => 110,
    getOutHasColors: () => false,
  });
  command.outputHelp();
  return `## ${pathOf(command).join(' ')}\n\n\`\`\`text\n${help.replace(/ +$/gm, '').trim()}\n\`\`\`\n`;
}

function pathOf(command: Command): string[] {
  return [...(command.parent === null ? [] : pathOf(command.parent)), command.name()];
}
