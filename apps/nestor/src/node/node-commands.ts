import { Command, Option } from 'commander';
import { terminalDialog } from '#terminal';
import { dataDir, withPlanOptions } from '../options/common-options';
import { lazyCommand } from '../options/lazy-command';

const server = () => import('../../../server/index.js');
const collect = (text: string, earlier: string[]): string[] => [...earlier, text];

export function addNodeCommands(node: Command): void {
  node
    .command('join')
    .description('join this machine to a running cluster as a node; nestor token create prints the command')
    .addOption(dataDir())
    .requiredOption('--server <url>', 'URL of an API server; can be repeated', collect, [])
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
    .addOption(
      new Option('--overlay <overlay>', "the servers' overlay; overrides --set OVERLAY").choices([
        'vxlan',
        'wireguard',
        'host-gw',
        'none',
      ]),
    )
    .addOption(
      new Option(
        '--kubelet',
        "let upstream's kubelet run the pods, for GPUs, device plugins or a CRI socket",
      ).conflicts('identityOnly'),
    )
    .addOption(new Option('--behind-nat', 'connect from behind NAT').conflicts(['nodeIp', 'kubelet', 'identityOnly']))
    .option('--set <setting>', 'a setting of the node agent, as NAME=value; can be repeated', collect, [])
    .option('--node-label <label>', 'a label of the new node, as key=value; can be repeated', collect, [])
    .option('--node-taint <taint>', 'a taint of the new node, as key=value:effect; can be repeated', collect, [])
    .addOption(
      new Option('--systemd', 'install the systemd unit nestor-worker, instead of running in this process')
        .default(false)
        .conflicts('identityOnly'),
    )
    .option(
      '--identity-only',
      "obtain the certificates and print the agent's environment, without running the agent",
      false,
    )
    .addOption(
      new Option(
        '--backups',
        'let the servers back up and restore local volumes, read the version, and upgrade this worker',
      )
        .default(false)
        .conflicts('identityOnly'),
    )
    .option('--log-level <level>', 'trace, debug, info, warn, error or silent', 'warn')
    .action(lazyCommand(async () => (await server()).joinWorker.bind(undefined, terminalDialog)));
  node
    .command('run', { hidden: true })
    .addOption(dataDir())
    .action(lazyCommand(async () => (await server()).runSavedWorker.bind(undefined, terminalDialog)));
  node
    .command('volumes', { hidden: true })
    .addOption(dataDir())
    .action(lazyCommand(async () => (await server()).sendWorkerVolumes.bind(undefined, terminalDialog)));
  withPlanOptions(node.command('reset'))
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
    .action(lazyCommand(async () => (await server()).resetWorker.bind(undefined, terminalDialog)));
}
