import { constants } from 'node:os';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { durationMs } from '#machinery';
import { dataDir } from '../options/common-options';
import { integer, seconds } from '../options/parsers';
import { type ClusterOptions } from './cluster';

const repeated = (value: string, earlier: string[] = []): string[] => [...earlier, value];

/** Adds `nestor compose`, whose commands and flags are those of `docker compose`. */
export function addComposeCommands(root: Command): void {
  const compose = addProjectOptions(root.command('compose'))
    .description('run the services of a Compose file on a cluster')
    // So that `logs -f` is not the `-f` of `compose`.
    .enablePositionalOptions()
    .addHelpText(
      'after',
      '\nExamples:\n  nestor compose up\n  nestor compose -f compose.yaml -f test.yaml up --build\n  nestor compose logs -f web\n' +
        '  nestor compose exec db psql\n  nestor compose convert | kubectl apply -f -\n\ndocs/compose.md is the manual.',
    );
  const onCluster = (name: string): Command =>
    addProjectOptions(compose.command(name))
      .addOption(dataDir())
      .option('--kubeconfig <file>', 'another cluster than the one in the data directory')
      .option('--context <name>', 'a context of the kubeconfig');
  addUpAndDown(onCluster);
  addLifecycleCommands(onCluster);
  addPsAndLogs(onCluster);
  onCluster('exec')
    .description('run a command in a service')
    .argument('<service>')
    .argument('<command...>')
    .passThroughOptions()
    .option('-T, --no-TTY', 'no terminal, even if this command runs in one')
    .option('-i, --interactive', 'pass on standard input, which is the default')
    .option('-t, --tty', 'a terminal if this command runs in one, which is the default')
    .option('-e, --env <name=value>', 'a variable; may be repeated', repeated)
    .option('-w, --workdir <directory>', 'the directory to run in')
    .option('--index <number>', 'the replica', integer(1, 100_000), 1)
    .action(async (service: string, words: string[], _, command: Command) =>
      (await import('./exec.js')).exec(service, words, optionsOf(command)),
    );
  addProjectOptions(compose.command('convert'))
    .description('print the project as manifests for any Kubernetes')
    .argument('[service...]', 'only these services, and those that they depend on')
    .option('-o, --output <file>', 'write to this file')
    .addOption(new Option('--format <format>', 'the format').choices(['yaml', 'json']).default('yaml'))
    .action(async (services: string[], _, command: Command) =>
      (await import('./convert.js')).convert(services, optionsOf(command)),
    );
}

function addProjectOptions(command: Command): Command {
  return command
    .option(
      `${['logs', 'rm'].includes(command.name()) ? '' : '-f, '}--file <file>`,
      'a Compose file; may be repeated',
      repeated,
    )
    .option('-p, --project-name <name>', "default: the file's key name, or the name of its directory")
    .option('--project-directory <directory>', 'where relative paths start; default: at the first file')
    .option('--env-file <file>', 'variables for the files, instead of .env; may be repeated', repeated)
    .option('--profile <name>', 'also the services of this profile; may be repeated', repeated)
    .option('--namespace <name>', "default: the project's name");
}

function addUpAndDown(onCluster: (name: string) => Command): void {
  onCluster('up')
    .description('create and update the services, remove those that are gone, and wait until all are healthy')
    .argument('[service...]', 'only these services, and those that they depend on')
    .option('-d, --detach', 'wait only until the services run')
    .option('--wait', 'wait until the services are healthy, also with --detach')
    .addOption(waitTimeout())
    .option('--build', 'also build the images that exist')
    .option('--no-build', 'build no images')
    .option('--force-recreate', 'also replace the containers that have not changed')
    .option('--no-deps', 'leave the services alone that the named ones depend on')
    .option('--scale <service=replicas>', 'override the number of replicas; may be repeated', replicaCounts)
    .addOption(new Option('--pull <policy>', 'override pull_policy').choices(['always', 'missing', 'never']))
    .option('-V, --renew-anon-volumes', 'replace the containers, and delete the data of their anonymous volumes')
    .addOption(
      new Option('--abort-on-container-exit', 'print logs until a container exits, then stop the services').conflicts([
        'detach',
        'wait',
      ]),
    )
    .addOption(
      new Option('--exit-code-from <service>', "like --abort-on-container-exit, with this service's exit code")
        .implies({ abortOnContainerExit: true })
        .conflicts(['detach', 'wait']),
    )
    .option('--remove-orphans', "also remove the project's services that come from other files")
    .action(async (services: string[], _, command: Command) =>
      (await import('./up.js')).up(services, optionsOf(command)),
    );
  onCluster('down')
    .description('remove the services and networks; volumes are kept')
    .argument('[service...]', 'only these services')
    .option('-v, --volumes', 'also delete the volumes of these services, with their data')
    .addOption(stopTimeout())
    .option('--remove-orphans', "also remove the project's services that come from other files")
    .action(async (services: string[], _, command: Command) =>
      (await import('./down.js')).down(optionsOf(command), services),
    );
}

function addLifecycleCommands(onCluster: (name: string) => Command): void {
  const add = (name: 'stop' | 'start' | 'restart' | 'kill' | 'rm', description: string): Command =>
    onCluster(name)
      .description(description)
      .argument('[service...]')
      .action(async (services: string[], _, command: Command) =>
        (await import('./lifecycle.js'))[name](services, optionsOf(command)),
      );
  add('stop', 'stop the services; their logs and volumes are kept').addOption(stopTimeout());
  add('start', 'start the services that are stopped or have exited, and those that they depend on')
    .option('--wait', 'wait until the services are healthy')
    .addOption(waitTimeout());
  add('restart', 'stop and start the services; only up applies changes of the files')
    .option('--no-deps', 'do not restart the services that depend on these with restart: true')
    .addOption(stopTimeout());
  add('kill', 'stop the services at once, or send them a signal').option(
    '-s, --signal <signal>',
    'its name or number',
    signalName,
    'SIGKILL',
  );
  add('rm', 'remove the services that are stopped or have exited')
    .option('-f, --force', 'do not ask')
    .option('-s, --stop', 'stop the services first')
    .option('-v, --volumes', 'also delete their anonymous volumes');
  onCluster('wait')
    .description('wait until the containers of the services exit, and return the last exit code')
    .argument('<service...>')
    .option('--down-project', 'then remove the services of the project')
    .action(async (services: string[], _, command: Command) =>
      (await import('./wait.js')).wait(services, optionsOf(command)),
    );
}

function addPsAndLogs(onCluster: (name: string) => Command): void {
  onCluster('ps')
    .description('print the replicas of the services')
    .argument('[service...]')
    .option('-a, --all', 'also those that have exited')
    .option('-q, --quiet', 'only the names of their pods')
    .option('--services', 'only the names of the services')
    .addOption(
      new Option('--format <format>', 'json: an object on each line').choices(['table', 'json']).default('table'),
    )
    .action(async (services: string[], _, command: Command) =>
      (await import('./ps.js')).ps(services, optionsOf(command)),
    );
  onCluster('logs')
    .description('print the logs of the services')
    .argument('[service...]')
    .option('-f, --follow', 'keep printing new lines')
    .option('-n, --tail <lines>', 'only the last lines of each replica; default: all', lineCount)
    .option('--since <time>', 'a duration such as 10m, or a time such as 2030-01-02T13:00:00Z', pastTime)
    .option('-t, --timestamps', 'print the time of each line')
    .option('--no-log-prefix', 'do not print the names of the replicas')
    .option('--no-color', 'no colours, which is the default')
    .action(async (services: string[], _, command: Command) =>
      (await import('./logs.js')).logs(services, optionsOf(command)),
    );
}

/** The flags before and after the subcommand. Those that may be repeated add up. */
function optionsOf<T extends Partial<ClusterOptions>>(command: Command): T {
  const [outer = {}, inner] = [command.parent?.opts<Partial<ClusterOptions>>(), command.opts<T>()];
  const joined = (['file', 'envFile', 'profile'] as const).map((key) => [
    key,
    outer[key]?.concat(inner[key] ?? []) ?? inner[key],
  ]);
  return { ...outer, ...inner, ...Object.fromEntries(joined) } as T;
}

function waitTimeout(): Option {
  return new Option('--wait-timeout <duration>', 'how long to wait').argParser(seconds(1, 86_400)).default(600, '10m');
}

function stopTimeout(): Option {
  const description = 'time for containers to stop; default: their stop_grace_period';
  return new Option('-t, --timeout <duration>', description).argParser(seconds(0, 86_400));
}

function replicaCounts(text: string, earlier?: ReadonlyMap<string, number>): Map<string, number> {
  const [, service, replicas = ''] = /^(.+)=(\d+)$/.exec(text) ?? [];
  if (service === undefined) throw new InvalidArgumentError('must be a service and a number, such as web=3.');
  return new Map(earlier).set(service, integer(0, 100_000)(replicas));
}

function signalName(text: string): string {
  const wanted = `SIG${text.toUpperCase().replace(/^SIG/, '')}`;
  const found = Object.entries(constants.signals).find(([name, number]) => name === wanted || String(number) === text);
  if (found === undefined) throw new InvalidArgumentError('must be a signal, such as SIGHUP, HUP or 1.');
  return found[0];
}

function lineCount(text: string): number {
  return text === 'all' ? Infinity : integer(0, Number.MAX_SAFE_INTEGER)(text);
}

/** Milliseconds since the epoch. Refuses a bare number, which Docker reads as a Unix time. */
function pastTime(text: string): number {
  const time = /^\d{4}-/.test(text) ? Date.parse(text) : Date.now() - (durationMs(text) ?? NaN);
  if (!Number.isNaN(new Date(time).getTime())) return time;
  throw new InvalidArgumentError('must be a time such as 2030-01-02T13:00:00Z, or a duration such as 10m.');
}
