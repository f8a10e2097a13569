import { Command, CommanderError, Option } from 'commander';
import { defaultDataDirectory } from '../data-directory/data-directory';
import { version } from '../installation';
import { addComposeCommands } from './compose-commands';
import { addDiagnosisCommands } from './diagnosis-commands';
import { addFederationCommands } from './federation-commands';
import { addGeneralCommands } from './general-commands';
import { addImageCommands } from './image-commands';
import { lazyCommand } from './lazy-command';
import { addNameOption } from './name-option';
import { addOperatorCommands } from './operator-commands';
import { outputOption } from './output-option';
import { ChildExit } from '../rootless/rootless';
import { durationMs, integer } from './parsers';
import { addServerCommands, addServerDirectory } from './server-commands';
import { addSnapshotCommands } from './snapshot-commands';
import { addStoreCommands } from './store-commands';
import { addSupportCommands } from './support-commands';
import { addUserCommands } from './user-commands';
import { UserError } from '../user-error';
import { dropUnsearchableFromPath } from './search-path';

/** Parses the command line and runs the command. Resolves with the exit code. Prints a `UserError` without a stack trace. */
export async function runCli(argv: readonly string[]): Promise<number> {
  dropUnsearchableFromPath();
  try {
    // So that `compose exec web node --version` is not Nestor's flag.
    await program()
      .enablePositionalOptions(argv[2] === 'compose')
      .parseAsync([...argv]);
    return 0;
  } catch (error) {
    if (error instanceof CommanderError || error instanceof ChildExit) return error.exitCode;
    if (error instanceof UserError) {
      console.error(`nestor: ${error.message}`);
      return 1;
    }
    console.error((await import('./describe-failure.js')).describeFailure(error));
    return 1;
  }
}

const kubeconfigHelp = "the administrator's kubeconfig; default: that in the data directory";

/** The tree of all commands. */
export function program(): Command {
  const root = new Command('nestor')
    .description('Kubernetes on your machine: one process, no VM.')
    .version(`nestor ${version}`, '-V, --version', 'print the version')
    .exitOverride()
    .showHelpAfterError('(nestor --help lists the commands)');
  const dataDir = (): Option =>
    new Option('--data-dir <directory>', 'directory for state, keys and kubeconfig').default(
      defaultDataDirectory(process.env),
      'NESTOR_HOME, or ~/.nestor',
    );

  addClusterOptions(root.command('up').description('start a cluster in the foreground').addOption(dataDir()))
    .option('--detach', 'run in the background; return when the cluster is ready')
    .addOption(outputOption())
    .addHelpText(
      'after',
      '\nExamples:\n  nestor up                      a cluster of one node, or the same cluster as last time\n  nestor up --detach             … in the background\n  nestor up --name dev           another cluster beside it\n  nestor up --runtime fake --nodes 100   a hundred simulated nodes\n\nOptions and environment variables are saved in cluster.yaml in the data directory, and hold for later starts.\nnestor config lists all settings; docs/configuration.md describes them.',
    )
    .action(lazyCommand(async () => (await import('../commands/up.js')).up));
  addClusterOptions(
    root
      .command('config')
      .description('print the settings that nestor up would use, and the source of each')
      .addOption(dataDir()),
  )
    .addOption(outputOption())
    .option('--schema', 'print the JSON Schema of cluster.yaml instead')
    .action(lazyCommand(async () => (await import('../commands/config.js')).printConfig));
  root
    .command('run')
    .description('run components of a cluster of separate processes in this one, each with its own identity')
    .argument(
      '<component...>',
      'store, gateway, scheduler, dns, node-agent …; controllers: all of them, and the scheduler',
    )
    .option('--pki <directory>', 'the directory of nestor pki init, with a folder for each component')
    .addHelpText(
      'after',
      '\nSettings are environment variables (docs/configuration.md). DNS__LISTEN_ADDRESS is LISTEN_ADDRESS for dns alone.',
    )
    .action(lazyCommand(async () => (await import('../commands/run.js')).runComponents));
  root
    .command('down')
    .description('stop the control plane; containers keep running')
    .addOption(dataDir())
    .option('--purge', 'also remove containers, networks, packet filter rules and all data', false)
    .option('--timeout <seconds>', 'time for a clean stop; --purge then kills the process', integer(1, 3600), 30)
    .action(lazyCommand(async () => (await import('../commands/down.js')).down));
  root
    .command('status')
    .description('print the status of the cluster')
    .addOption(dataDir())
    .addOption(outputOption())
    .action(lazyCommand(async () => (await import('../commands/status.js')).status));
  root
    .command('kubeconfig')
    .description("print the administrator's kubeconfig")
    .addOption(dataDir())
    .option('--path', 'print the path of the file instead of its content', false)
    .action(lazyCommand(async () => (await import('../commands/kubeconfig.js')).printKubeconfig));
  root
    .command('dashboard')
    .description('open the dashboard in the browser, signed in')
    .addOption(dataDir())
    .option('--url', 'print the link instead; it works once, within five minutes', false)
    .option('--server <url>', 'a dashboard that runs as a service; default: that of the local cluster')
    .option('--kubeconfig <file>', `for signing in; ${kubeconfigHelp}`)
    .action(lazyCommand(async () => (await import('../commands/dashboard.js')).openDashboard));
  root
    .command('advise')
    .description('recommend CPU and memory requests for containers, from their observed usage')
    .addOption(dataDir())
    .option('--kubeconfig <file>', kubeconfigHelp)
    .option('-n, --namespace <name>', 'only this namespace')
    .addOption(new Option('-o, --output <format>', 'print all data').choices(['json']))
    .action(lazyCommand(async () => (await import('../commands/advise.js')).advise));
  root
    .command('logs')
    .description('search the logs of containers, also of those that are gone; the first search starts their collection')
    .argument('[query...]', 'timeout -retry "connection refused" status:500 level:error')
    .addOption(dataDir())
    .option('--kubeconfig <file>', kubeconfigHelp)
    .option('-n, --namespace <name>', "default: the namespace of the kubeconfig's context")
    .option('-A, --all-namespaces', 'all namespaces', false)
    .option('-l, --selector <labels>', 'labels of the pods: app=web,tier!=cache')
    .option('-w, --workload <name>', 'web, deployment/web, deploy/web, sts/db …; also as the first argument')
    .option('-p, --pod <name>', 'a single pod')
    .option('-c, --container <name>', 'containers with this name')
    .option('--since <time>', 'a duration such as 90s, 15m, 2h, 7d, or a time such as 2026-01-31T10:00:00Z')
    .option('--until <time>', 'as --since')
    .option('--tail <count>', 'only the last lines; default: 100 without --since, otherwise all', integer(0, 1e9))
    .option('-f, --follow', 'wait for new lines', false)
    .option('--timestamps', 'print the time of each line', false)
    .addOption(new Option('-o, --output <format>', 'format').choices(['text', 'raw', 'json']).default('text'))
    .addHelpText(
      'after',
      '\nExamples:\n  nestor logs timeout -n shop --since 2h --follow\n  nestor logs level:error -A -o json --tail 20\n  nestor logs -w deployment/web -- -healthz \'"GET /cart"\'',
    )
    .action(lazyCommand(async () => (await import('../commands/logs.js')).searchLogs));
  addDiagnosisCommands(root, dataDir);
  root
    .command('serve-container', { hidden: true })
    .action(lazyCommand(async () => (await import('../container/serve-container.js')).serveContainer));
  addServerCommands(root);
  addTokenCommands(root.command('token').description('bootstrap tokens for joining nodes'), dataDir);
  addNodeCommands(
    root.command('node').description('join this machine to a cluster as a node, or clean up after it'),
    dataDir,
  );
  addSnapshotCommands(
    root.command('snapshot').description('save a cluster with its volumes, and restore it'),
    dataDir,
    integer(0, 65535),
  );
  addStoreCommands(
    root.command('store').description("members, snapshots and migration of the cluster's store"),
    dataDir,
  );
  addFederationCommands(
    root.command('federation').description('the member clusters of nestor up --federation'),
    dataDir,
    kubeconfigHelp,
  );
  addImageCommands(root.command('image').description("build, load and pull images for the cluster's pods"), dataDir);
  addUserCommands(root, dataDir, kubeconfigHelp);
  addOperatorCommands(root.command('operator').description('write an operator in TypeScript, for any Kubernetes'));
  addComposeCommands(root, dataDir);
  addSupportCommands(root, dataDir);
  addPkiCommands(
    root.command('pki').description('keys and certificates of servers, and of components in separate processes'),
    dataDir,
  );
  addGeneralCommands(root);
  addNameOption(root);
  addServerDirectory(root);
  return root;
}

/** The flags that override `cluster.yaml`. They have no defaults here, so that absent ones change nothing. */
function addClusterOptions(command: Command): Command {
  const joined = (text: string, earlier?: string): string => (earlier === undefined ? text : `${earlier},${text}`);
  command
    .option('--config <file>', "a cluster.yaml that replaces the cluster's; - for standard input")
    .option(
      '--port <port>',
      'port of the API server; 0: any free port (default: 6443 or a free one)',
      integer(0, 65535),
    )
    .addOption(new Option('--runtime <runtime>', 'container runtime').choices(['auto', 'docker', 'native', 'fake']))
    .option('--nodes <count>', 'number of node agents (default: 1)', integer(1, 5000))
    .option(
      '--gateway-workers <count>',
      'additional processes that serve the API (default: auto, started when one is not enough)',
      (text: string) => (text === 'auto' ? text : integer(0, 64)(text)),
    )
    .option('--bus <url>', 'NATS server for messages between components (loopback only); default: in process')
    .option('--scheduler-config <file>', 'profiles of the scheduler, a KubeSchedulerConfiguration')
    .option('--feature-gates <gates>', 'features of Kubernetes that are off by default: HPAScaleToZero=true', joined)
    .option(
      '--enable-admission-plugins <names>',
      'admission plugins that are off by default: ExtendedResourceToleration',
      joined,
    )
    .option('--registry-mirror <mirrors>', 'mirrors of registries: docker.io=https://mirror.example', joined)
    .option('--insecure-registry <hosts>', 'registries that may use HTTP or any certificate: host:5000', joined)
    .option('--ha', 'create the cluster with three store members, each in a separate process');
  const switches = {
    'dual-stack': 'IPv6 in addition to IPv4, for pods and for the Services that ask for it',
    'fair-shares': 'share the cluster fairly between namespaces, or teams of them',
    federation: 'place workloads on the clusters that join, instead of running pods',
    dashboard: 'start the dashboard, too; nestor dashboard opens it',
    logs: 'collect the logs of all containers; nestor logs searches them',
    ingress: 'serve Ingresses on the ports 80 and 443 of this machine',
    registry: 'run a registry on localhost, for images that you push and the nodes pull',
    'merge-kubeconfig': 'add a context to ~/.kube/config, or to the file in KUBECONFIG (default)',
    'switch-context': 'make that context the current one (default)',
  };
  for (const [name, help] of Object.entries(switches))
    command.option(`--${name}`, help).option(`--no-${name}`, `turn --${name} off`);
  return command
    .option('--listen-address <ip>', '0.0.0.0 opens the ports to other machines (default without root: 127.0.0.1)')
    .option('--ingress-http-port <port>', 'port of the ingress for HTTP; 0: any free port', integer(0, 65535))
    .option('--ingress-https-port <port>', 'port of the ingress for HTTPS; 0: any free port', integer(0, 65535))
    .option('--registry-port <port>', 'port of the registry (default: 5001, or a free one)', integer(0, 65535))
    .option('--log-level <level>', 'trace, debug, info, warn (default), error or silent');
}

function addPkiCommands(pki: Command, dataDir: () => Option): void {
  const collect = (value: string, more: string[] = []): string[] => [
    ...more,
    ...value.split(',').filter((one) => one !== ''),
  ];
  pki
    .command('init')
    .description('create or renew keys, certificates and the NATS configuration, in a folder for each component')
    .requiredOption('--directory <directory>', 'output directory')
    .option('--gateway-host <names>', 'DNS names and IP addresses of the gateways, comma separated', collect)
    .option('--store-host <names>', 'DNS names and IP addresses of the store', collect)
    .option('--store-member <names>', 'names of the store members; each gets a folder', collect)
    .option('--nats-host <names>', 'DNS names and IP addresses of NATS', collect)
    .option('--nats-route <names>', 'hosts of all NATS servers, which then form a mesh on port 6222', collect)
    .option('--node <names>', 'nodes to create a certificate for, so that they join without a token', collect)
    .option('--server <url>', 'API server URL for the kubeconfig; default: the first gateway')
    .option('--service-cidr <cidr>', 'range of cluster IPs, as SERVICE_CIDR of the gateway (default: 10.96.0.0/16)')
    .option('--cluster-domain <domain>', 'DNS domain of the cluster (default: cluster.local)')
    .option('--nats-mount <directory>', 'path at which NATS has its folder mounted, if different')
    .option('--nats-port <port>', 'listen port of NATS (default: 4222)', integer(1, 65535))
    .option('--owner <id>', 'user and group ID that own the folders of the components', integer(0, 2 ** 31))
    .addHelpText(
      'after',
      '\nRun it again to renew certificates that are about to expire. Running components load the new ones within a minute.\nOptions that you leave out keep their values. Only --nats-mount, --nats-port and --nats-route rewrite nats.conf.',
    )
    .action(lazyCommand(async () => (await import('../commands/pki-init.js')).initPki));
  pki
    .command('rotate-ca')
    .description('replace the CA of a cluster of servers while it serves; run it again to resume')
    .addOption(dataDir())
    .addOption(new Option('--until <phase>', 'stop after this phase').choices(['trust', 'reissue']))
    .option('--timeout <seconds>', 'how long to wait for a machine that does not follow', integer(1, 86_400), 120)
    .action(lazyCommand(async () => (await import('../commands/pki-rotate-ca.js')).rotateCa));
}

function addTokenCommands(token: Command, dataDir: () => Option): void {
  token
    .command('create')
    .description('create a token, and print the command that joins a node with it')
    .argument('[token]', 'in the form abcdef.0123456789abcdef; default: random')
    .addOption(dataDir())
    .option('--kubeconfig <file>', kubeconfigHelp)
    .addOption(
      new Option('--ttl <duration>', 'lifetime: 30m, 24h, 7d; 0: never expires')
        .argParser(durationMs)
        .default(24 * 3_600_000, '24h'),
    )
    .option('--description <text>', 'description shown by nestor token list')
    .action(lazyCommand(async () => (await import('../commands/token.js')).createToken));
  token
    .command('list')
    .description('print the tokens')
    .addOption(outputOption())
    .addOption(dataDir())
    .option('--kubeconfig <file>', kubeconfigHelp)
    .action(lazyCommand(async () => (await import('../commands/token.js')).listTokens));
  token
    .command('delete')
    .description('delete a token; nodes that joined with it keep working')
    .argument('<token>', 'the token, or its ID (the first six characters)')
    .addOption(dataDir())
    .option('--kubeconfig <file>', kubeconfigHelp)
    .action(lazyCommand(async () => (await import('../commands/token.js')).deleteToken));
}

function addNodeCommands(node: Command, dataDir: () => Option): void {
  node
    .command('join')
    .description('join this machine to a running cluster as a node; nestor token create prints the command')
    .addOption(dataDir())
    .requiredOption(
      '--server <url>',
      'URL of an API server; can be repeated',
      (url: string, more: string[]) => [...more, url],
      [],
    )
    .option('--token <token>', 'bootstrap token; not needed once the node has a certificate')
    .option(
      '--ca-hash <hash>',
      "sha256:… of the cluster CA's public key; without it the CA is verified with the token only",
    )
    .option('--node-name <name>', "default: the machine's name")
    .option('--node-ip <address>', "default: the machine's first address")
    .addOption(
      new Option('--runtime <runtime>', 'default: RUNTIME, or docker').choices(['auto', 'native', 'docker', 'fake']),
    )
    .option(
      '--set <setting>',
      'a setting of the node agent, as NAME=value; can be repeated',
      (text: string, more: string[]) => [...more, text],
      [],
    )
    .option(
      '--identity-only',
      "obtain the certificates and print the agent's environment, without running the agent",
      false,
    )
    .addOption(
      new Option('--backups', 'serve local volumes to the backups of nestor server, and fetch restored ones')
        .default(false)
        .conflicts('identityOnly'),
    )
    .option('--log-level <level>', 'trace, debug, info, warn, error or silent', 'warn')
    .action(lazyCommand(async () => (await import('../commands/node-join.js')).joinNode));
  node
    .command('volumes', { hidden: true })
    .addOption(dataDir())
    .action(lazyCommand(async () => (await import('../commands/node-volumes.js')).copyVolumes));
  node
    .command('reset')
    .description('remove containers, networks, packet filter rules and files of stopped node agents from this machine')
    .option(
      '--data-dir <directory>',
      'DATA_DIR of the agent, or a directory with those of several agents; other files in it are kept (default: as for node join)',
    )
    .option('--cluster-name <name>', 'CLUSTER_NAME of the agent (default: what node join has recorded)')
    .option(
      '--cluster-cidr <network>',
      'CLUSTER_CIDR of the agent (default: what node join has recorded, or 10.244.0.0/16)',
    )
    .option('--delete-volumes', 'also delete local volumes', false)
    .action(lazyCommand(async () => (await import('../commands/node-reset.js')).resetNode));
}
