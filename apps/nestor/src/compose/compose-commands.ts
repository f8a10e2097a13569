import { constants } from 'node:os';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { durationMs } from '#machinery';
import type { ClusterOptions } from '../../../compose';
import { acceptOption, dataDir, outputOption, withPlanOptions } from '../options/common-options';
import { integer, repeated, seconds } from '../options/parsers';
import { addEquivalents } from './equivalents';

/** The commands without `--output json`. `up` declares its own. */
const withoutJson = ['up', 'cp', 'import-volumes', 'releases', 'cancel', 'rollback'];
/** The commands whose plans can have risks. */
const withRisks = ['up', 'down', 'rm', 'run', 'watch', 'rollback', 'import-volumes'];

/** Adds `nestor compose`, whose commands and flags are those of `docker compose`. */
export function addComposeCommands(root: Command): void {
  const compose = addCopyOptions(addProjectOptions(root.command('compose')))
    .description('run the services of a Compose file on a cluster')
    .showHelpAfterError('(nestor compose COMMAND --help lists the flags)')
    // So that `logs -f` is not the `-f` of `compose`.
    .enablePositionalOptions()
    .addHelpText(
      'after',
      '\nExamples:\n  nestor compose up\n  nestor compose -f compose.yaml -f test.yaml up --build\n  nestor compose logs -f web\n' +
        '  nestor compose exec db psql\n  nestor compose convert | kubectl apply -f -\n\ndocs/develop/compose.md is the manual.',
    );
  const onCluster = (name: string): Command => {
    const command = addClusterOptions(addProjectOptions(compose.command(name)));
    if (!withoutJson.includes(name)) command.addOption(outputOption());
    if (withRisks.includes(name)) command.addOption(acceptOption());
    return name === 'ls' ? command : addCopyOptions(command);
  };
  withPlanOptions(addClusterOptions(compose.command('prune')))
    .description('remove the copies of projects whose directory is gone, with their volumes')
    .addOption(acceptOption())
    .addOption(outputOption())
    .action(async (_, command: Command) => (await import('./lifecycle.js')).prune(optionsOf(command)));
  addUpAndDown(onCluster);
  addLifecycleCommands(onCluster);
  addReleaseCommands(onCluster);
  addPsAndLogs(onCluster);
  addRun(onCluster('run'));
  addFileCommands(onCluster);
  addBuildAndPull(onCluster);
  addQueries(onCluster, addProjectOptions(compose.command('config')));
  addEquivalents(compose);
  addProcessOptions(onCluster('exec'))
    .description('run a command in a service')
    .argument('<service>')
    .argument('<command...>')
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

function addCopyOptions(command: Command): Command {
  // Both flags set one value, so the later one would win.
  const refuseBoth = (isOriginal: boolean) => (): void => {
    const earlier: unknown = command.optsWithGlobals()['copy'];
    if (earlier !== undefined && (earlier === false) !== isOriginal)
      command.error('error: --copy and --no-copy contradict each other; give only one');
  };
  return command
    .on('option:copy', refuseBoth(false))
    .on('option:no-copy', refuseBoth(true))
    .option('--copy <name>', 'a copy of the project, which up creates; default: the copy in this directory', copyName)
    .option('--no-copy', 'the original, also in the directory of a copy');
}

function addClusterOptions(command: Command): Command {
  return command
    .addOption(dataDir())
    .option('--kubeconfig <file>', 'another cluster than the one in the data directory')
    .option('--context <name>', 'a context of the kubeconfig');
}

function addProjectOptions(command: Command): Command {
  return command
    .option(
      `${['logs', 'rm'].includes(command.name()) ? '' : '-f, '}--file <file>`,
      'a Compose file; may be repeated',
      repeated,
    )
    .option(
      `${command.name() === 'run' ? '' : '-p, '}--project-name <name>`,
      "default: the top-level name in the file, or its directory's name",
    )
    .option('--project-directory <directory>', 'where relative paths start; default: at the first file')
    .option('--env-file <file>', 'variables for the files, instead of .env; may be repeated', repeated)
    .option('--profile <name>', 'also the services of this profile; may be repeated', repeated)
    .option('--namespace <name>', "default: the project's name")
    // Scripts ask Docker for what Nestor prints anyway.
    .addOption(new Option('--ansi <when>').choices(['auto', 'never']).hideHelp())
    .addOption(new Option('--progress <type>').choices(['auto', 'plain']).hideHelp());
}

function addUpAndDown(onCluster: (name: string) => Command): void {
  withReleaseOptions(withPlanOptions(onCluster('up'), 'only print the plan; nothing is built'))
    .description('create and update the services, remove those that are gone, and wait until all are healthy')
    .argument('[service...]', 'only these services, and those that they depend on')
    .option('-d, --detach', 'wait only until the services run, and not until they are healthy')
    .option('--wait', 'wait until the services are healthy, also with --detach')
    .addOption(waitTimeout())
    .option('--build', 'build the images even if they exist')
    .option('--no-build', 'build no images')
    .addOption(new Option('--quiet-pull').hideHelp())
    .addOption(new Option('--no-color').hideHelp())
    .option('--empty-volumes', "a new copy starts without the original's data")
    .option('--force-recreate', 'also replace the containers that have not changed')
    .option('--no-deps', 'do not start or update the dependencies')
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
    .addOption(
      new Option('-w, --watch', 'then sync, restart or rebuild the services when files change').conflicts([
        'detach',
        'wait',
        'abortOnContainerExit',
        'exitCodeFrom',
      ]),
    )
    .option('--remove-orphans', "also remove the project's services that come from other files")
    .addOption(outputOption().conflicts(['abortOnContainerExit', 'exitCodeFrom']))
    .action(async (services: string[], _, command: Command) =>
      (await import('./up.js')).up(services, optionsOf(command)),
    );
  withPlanOptions(onCluster('down'))
    .description('remove the services and networks; volumes are kept')
    .argument('[service...]', 'only these services')
    .option('-v, --volumes', 'also delete the volumes of these services, with their data')
    .addOption(stopTimeout())
    .option('--remove-orphans', "also remove the project's services that come from other files")
    .action(async (services: string[], _, command: Command) =>
      (await import('./lifecycle.js')).down(services, optionsOf(command)),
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
  add('restart', 'restart the services; only up applies changes of the files')
    .option('--dry-run', 'only print which services keep serving')
    .option('--no-deps', 'do not restart the services that depend on these with restart: true')
    .addOption(stopTimeout());
  add('kill', 'stop the services at once, or send them a signal').option(
    '-s, --signal <signal>',
    'its name or number',
    signalName,
    'SIGKILL',
  );
  withPlanOptions(add('rm', 'remove the services that are stopped or have exited'))
    .option('-f, --force', 'do not ask')
    .option('-s, --stop', 'stop the services first')
    .option('-v, --volumes', 'also delete their anonymous volumes');
  onCluster('wait')
    .description('wait until the containers of the services exit, and return the last exit code')
    .argument('<service...>')
    .option('--down-project', 'then remove the services of the project')
    .action(async (services: string[], _, command: Command) =>
      (await import('./lifecycle.js')).wait(services, optionsOf(command)),
    );
}

function withReleaseOptions(command: Command): Command {
  return command
    .option('--replace', 'on servers, end a release that is under way, instead of waiting for it')
    .option('--no-rollback', 'on servers, do not return to the last release that worked after a failure')
    .option('--no-snapshot', 'on servers, take no snapshots of volumes before a migration or a new image');
}

function addReleaseCommands(onCluster: (name: string) => Command): void {
  onCluster('releases')
    .description('print the releases of the project on servers')
    .addOption(new Option('--format <format>', 'the format').choices(['table', 'json']).default('table'))
    .action(async (_, command: Command) => (await import('./releases.js')).releases(optionsOf(command)));
  onCluster('cancel')
    .description('end the releases that run or wait, and return to the last one that worked')
    .argument('[release]', 'only the release with this number or name')
    .option('--no-rollback', 'leave the services as they are')
    .action(async (release: string | undefined, _, command: Command) =>
      (await import('./releases.js')).cancel(release, optionsOf(command)),
    );
  withReleaseOptions(onCluster('rollback'))
    .description('return all services to the images and settings of a release; volumes keep their data')
    .argument('[release]', 'its number; default: the last deployed release before what runs now', integer(1, 1e9))
    .option('--dry-run', 'only print the plan')
    .option('--yes', 'do not ask; a risk is then refused, unless --accept names it')
    .option('--keep-secrets', 'leave passwords and keys at their present values')
    .option('--no-jobs', 'leave the services alone that run once, such as migrations')
    .addOption(waitTimeout())
    .action(async (release: number | undefined, _, command: Command) =>
      (await import('./releases.js')).rollback(release, optionsOf(command)),
    );
}

function addPsAndLogs(onCluster: (name: string) => Command): void {
  onCluster('ps')
    .description('print the replicas of the services')
    .argument('[service...]')
    .option('-a, --all', 'also those that have exited, and the containers of run')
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
      (await import('./exec.js')).logs(services, optionsOf(command)),
    );
}

function addProcessOptions(command: Command): Command {
  return command
    .passThroughOptions()
    .option('-T, --no-TTY', 'no terminal, even if this command runs in one')
    .option('-i, --interactive', 'pass on standard input, which is the default')
    .option('-t, --tty', 'a terminal if this command runs in one, which is the default')
    .option('-e, --env <name=value>', 'a variable; may be repeated', repeated)
    .option('-w, --workdir <directory>', 'the directory to run in')
    .option('-u, --user <user>', 'the user, or user:group')
    .addOption(new Option('--no-tty').hideHelp());
}

function addRun(run: Command): void {
  addProcessOptions(run)
    .description('run a command in a new container of a service, after starting its dependencies')
    .argument('<service>')
    .argument('[command...]')
    .option('--rm', 'remove the container when the command has ended')
    .option('-d, --detach', "print the pod's name, and do not wait")
    .option('--no-deps', 'do not start the dependencies')
    .option('--build', 'build the images even if they exist')
    .addOption(new Option('--pull <policy>', 'when to pull images').choices(['always', 'missing', 'never']))
    .option('--entrypoint <command>', 'replaces the entrypoint and the command')
    .option('-v, --volume <mount>', 'a mount, as under volumes; may be repeated', repeated)
    .option('-p, --publish <port>', 'a port, as under ports; may be repeated', repeated)
    .addOption(new Option('-P, --service-ports', "publish the service's ports").conflicts('publish'))
    .option('-l, --label <name=value>', 'a label; may be repeated', repeated)
    .option('--cap-add <capability>', 'add a capability; may be repeated', repeated)
    .option('--cap-drop <capability>', 'drop a capability; may be repeated', repeated)
    .option('-q, --quiet', 'print no progress')
    .addOption(new Option('--quiet-pull').hideHelp())
    .action(async (service: string, words: string[], _, command: Command) =>
      (await import('./up.js')).run(service, words, optionsOf(command)),
    );
}

function addFileCommands(onCluster: (name: string) => Command): void {
  onCluster('cp')
    .description('copy files to or from a service')
    .argument('<source>', 'SERVICE:PATH, a local path, or - for a tar archive')
    .argument('<destination>', 'the same')
    .option('--index <number>', 'the replica; default: to all, and from the first', integer(1, 100_000))
    .option('-a, --archive', 'keep the owners of the files that go to the service')
    .option('-L, --follow-link', 'follow the source if it is a symbolic link')
    .action(async (source: string, destination: string, _, command: Command) =>
      (await import('./exec.js')).cp(source, destination, optionsOf(command)),
    );
  withPlanOptions(onCluster('import-volumes'))
    .description("copy the project's Docker volumes into its claims; stop the services on both sides first")
    .argument('[volume...]', 'only these: keys under volumes, or SERVICE:PATH for anonymous ones')
    .option('--overwrite', 'replace the data that the claims have')
    .option('--image <image>', "an image with sh and tar that writes the files; default: the service's")
    .action(async (volumes: string[], _, command: Command) =>
      (await import('./up.js')).importVolumes(volumes, optionsOf(command)),
    );
  onCluster('watch')
    .description('start the services, and sync, restart or rebuild them when files change')
    .argument('[service...]')
    .option('--no-up', 'do not build and start the services first')
    .action(async (services: string[], _, command: Command) =>
      (await import('./up.js')).watch(services, optionsOf(command)),
    );
}

function addBuildAndPull(onCluster: (name: string) => Command): void {
  const add = (name: 'build' | 'pull'): Command =>
    onCluster(name)
      .description(`${name} the images of the services; the next up uses them`)
      .argument('[service...]')
      .option('-q, --quiet', 'print no progress')
      .action(async (services: string[], _, command: Command) =>
        (await import('./build-and-pull.js'))[name](services, optionsOf(command)),
      );
  add('build')
    .option('--build-arg <name=value>', 'a build argument; may be repeated', repeated)
    .option('--no-cache', "do not use the builder's cache")
    .option('--pull', 'pull newer base images')
    .option('--ssh <agent>', 'an SSH agent or key for the build, such as default')
    .option('--with-dependencies', 'also the services that these depend on');
  add('pull')
    .option('--ignore-buildable', 'skip the services that have the key build')
    .option('--ignore-pull-failures', 'succeed even if an image cannot be pulled')
    .option('--include-deps', 'also the services that these depend on');
}

function addQueries(onCluster: (name: string) => Command, config: Command): void {
  config
    .description('print the project as one Compose file, with its variables resolved')
    .argument('[service...]')
    .option('-o, --output <file>', 'write to this file')
    .option('-q, --quiet', 'only check the files')
    .addOption(new Option('--format <format>', 'the format').choices(['yaml', 'json']).default('yaml'))
    .action(async (services: string[], _, command: Command) =>
      (await import('./convert.js')).config(services, optionsOf(command)),
    );
  for (const kind of ['services', 'volumes', 'networks', 'profiles', 'images'])
    config.option(`--${kind}`, `only the names of the ${kind}`);
  onCluster('ls')
    .description('print the projects that run on the cluster')
    .option('-a, --all', 'also those that are stopped')
    .option('-q, --quiet', 'only their names')
    .option('--filter <name=pattern>', 'only those whose name matches', nameFilter)
    .addOption(new Option('--format <format>', 'the format').choices(['table', 'json']).default('table'))
    .action(async (_, command: Command) => (await import('./ps.js')).ls(optionsOf(command)));
  onCluster('port')
    .description('print the address at which a port of a service is published')
    .argument('<service>')
    .argument('<port>', "the container's port", integer(1, 65_535))
    .option('--index <number>', 'the replica', integer(1, 100_000), 1)
    .addOption(new Option('--protocol <protocol>', 'the protocol').choices(['tcp', 'udp']).default('tcp'))
    .action(async (service: string, port: number, _, command: Command) =>
      (await import('./ps.js')).port(service, port, optionsOf(command)),
    );
}

function copyName(text: string): string {
  if (/^[a-z0-9]+(-[a-z0-9]+)*$/.test(text)) return text;
  const similar =
    text
      .toLowerCase()
      .match(/[a-z0-9]+/g)
      ?.join('-') ?? 'fix-42';
  throw new InvalidArgumentError(
    `must be lower-case letters and digits, with single hyphens between them, such as ${similar}.`,
  );
}

function nameFilter(text: string): RegExp {
  if (!text.startsWith('name=')) throw new InvalidArgumentError('must start with name=.');
  try {
    return new RegExp(text.slice('name='.length));
  } catch {
    throw new InvalidArgumentError('must have a regular expression after name=.');
  }
}

/** The flags before and after the subcommand. Those that may be repeated add up. */
function optionsOf<T extends Partial<ClusterOptions>>(command: Command): T {
  const [outer = {}, inner] = [command.parent?.opts<Partial<ClusterOptions>>(), command.opts<T>()];
  if (outer.copy !== undefined && !command.options.some(({ long }) => long === '--copy'))
    command.error(`error: nestor compose ${command.name()} takes neither --copy nor --no-copy`);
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
