import { type Command, Option } from 'commander';
import { scaleTimeout } from '#machinery';
import { withPlanOptions } from '../options/common-options';
import { lazyCommand } from '../options/lazy-command';
import { durationMs } from '../options/parsers';

/** Adds `nestor server config`. */
export function addConfigCommands(server: Command, dataDir: () => Option): void {
  const actions = () => import('./server-config.js');
  const config = server.command('config').description('change cluster.yaml on all servers');
  const command = (name: string, description: string): Command =>
    withPlanOptions(config.command(name))
      .description(description)
      .addOption(dataDir())
      .addOption(
        new Option('--timeout <duration>', 'time for each server to become healthy')
          .argParser(durationMs)
          .default(scaleTimeout(120_000), `${scaleTimeout(2)}m`),
      );
  command('set', 'validate settings, apply them to one server at a time, and undo them if one is not healthy')
    .argument('<key=value...>', 'such as components.gateway.EVENT_TTL=2h; nestor config lists the keys')
    .action(lazyCommand(async () => (await actions()).setSettings));
  command('unset', 'return settings to their defaults, in the same way')
    .argument('<key...>', 'such as logLevel')
    .action(lazyCommand(async () => (await actions()).unsetSettings));
  command('undo', 'undo a change that was interrupted').action(lazyCommand(async () => (await actions()).undoSettings));
}
