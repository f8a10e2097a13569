import { homedir } from 'node:os';
import { type Argument, type Command, type Option } from 'commander';
import { type InterfaceRecord } from '../record';
import { type Checkout } from './checkout';

/** Records all commands, also hidden ones, with their arguments and flags. */
export function recordCommands(checkout: Checkout, record: InterfaceRecord): void {
  const program = checkout.loadDeclaration<() => Command>('apps/nestor/src/cli', 'program');
  recordCommand(program(), 'nestor', record);
}

function recordCommand(command: Command, path: string, record: InterfaceRecord): void {
  const item = `command ${path}`;
  record.add(item, ...command.aliases().map((alias) => `alias ${alias}`));
  for (const [index, argument] of command.registeredArguments.entries()) {
    record.add(item, argument.required && `requires argument ${index + 1}`);
    record.add(`argument ${path} ${index + 1}`, ...describeValue(argument));
  }
  for (const option of command.options) {
    const name = option.long ?? option.short;
    record.add(item, option.mandatory && option.defaultValue === undefined && `requires ${name}`);
    record.add(
      `flag ${path} ${name}`,
      option.short !== undefined && `alias ${option.short}`,
      option.envVar !== undefined && `variable ${option.envVar}`,
      (option.required || option.optional) && 'takes a value',
      !option.required && 'switch',
      ...describeValue(option),
    );
  }
  for (const child of command.commands) recordCommand(child, `${path} ${child.name()}`, record);
}

function describeValue(input: Argument | Option): (string | false)[] {
  const { variadic, argChoices } = input;
  const fallback = describeDefault(input);
  return [
    variadic && 'variadic',
    fallback !== undefined && `default ${fallback}`,
    argChoices !== undefined && 'requires a choice',
    ...(argChoices ?? []).map((choice) => `choice ${choice}`),
  ];
}

function describeDefault({ defaultValue, description }: Argument | Option): string | undefined {
  // Many commands apply a default themselves, and only their help names it.
  if (defaultValue === undefined) return /default: ([^;)]+)/.exec(description)?.[1];
  return `\`${typeof defaultValue === 'string' ? defaultValue.replace(homedir(), '~') : JSON.stringify(defaultValue)}\``;
}
