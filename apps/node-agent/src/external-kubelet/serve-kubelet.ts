import { type Node, resources } from '#api';
import { usageSubject } from '#bus/usage';
import { errorMessage, joinHostPort, PeriodicTask, Semaphore, type Stored } from '#machinery';
import { type ProcessContext, SettingsError, users } from '#process';
import { type NodesDependencies } from '../run-agents';
import { type settings as settingsTable } from '../settings';
import { startNetwork } from '../start-network';
import { startApiForwarder } from './api-forwarder';
import { KubeletFiles } from './kubelet-files';
import { readKubeletUsage } from './kubelet-usage';

type Process = ProcessContext<typeof settingsTable>;

/** The same interval as in `UsageReporter`. */
const usageMs = 15_000;

/**
 * Runs no pods, but gives upstream's kubelet on this machine what it gets elsewhere from kubeadm, a network plugin, kube-proxy and
 * metrics-server.
 */
export async function serveKubelet(process: Process, node: NodesDependencies): Promise<void> {
  const { settings, logger } = process;
  const { components, host, gateways, nodeNames } = node;
  const [name = ''] = nodeNames;
  if (gateways === undefined) throw new SettingsError(['EXTERNAL_KUBELET needs a cluster of nestor server.']);
  // The native runtime only creates and repairs the bridge here.
  const runtime = host.runtimes.native(name);
  process.add({ name: 'bridge', stop: () => runtime.close() });
  await runtime.ensureNetwork();
  process.add(await startApiForwarder(() => gateways().map(({ server }) => server), logger));
  await startNetwork(settings, node, components.as(users.node(name), 'kube-proxy'), process);
  await maintainFiles(process, node, name);
  publishUsage(process, node, name);
}

/** Writes the kubelet's files, and follows the cluster's CA and the node's podCIDR. */
async function maintainFiles(process: Process, { components, host, server }: NodesDependencies, name: string) {
  const { settings } = process;
  const files = new KubeletFiles(settings.DATA_DIR);
  await files.writeCa(server.clientCaPem);
  await files.writeConfiguration(settings, name, host.nodeIp);
  const writes = new Semaphore(1);
  // The next start of the agent writes all files again.
  const write = (work: () => Promise<void>): void =>
    void writes.run(work).catch((error: unknown) => process.fail(error, "cannot write the kubelet's files"));
  const followPodCidr = ({ metadata, spec }: Stored<Node>, old?: Stored<Node>): void => {
    const podCidr = spec?.podCIDR;
    if (metadata.name === name && podCidr !== undefined && podCidr !== old?.spec?.podCIDR)
      write(() => files.writeNetwork(settings, podCidr, host.podMtu));
  };
  const nodes = components.as(users.node(name), 'kubelet').informers.informer(resources.nodes);
  const subscriptions = [
    nodes.addHandler({ onAdd: followPodCidr, onUpdate: followPodCidr }),
    server.onRenewed?.(({ clientCaPem = server.clientCaPem }) => write(() => files.writeCa(clientCaPem))),
  ];
  process.add({
    name: 'kubelet files',
    stop() {
      for (const unsubscribe of subscriptions) unsubscribe?.();
      return writes.run(() => Promise.resolve());
    },
  });
}

function publishUsage(process: Process, { components, host, gateways }: NodesDependencies, name: string): void {
  const { settings, clock, logger } = process;
  let lastProblem = '';
  const task = new PeriodicTask(clock, usageMs, async () => {
    try {
      // The kubelet accepts the same certificate as the gateways.
      const { ca, cert, key } = gateways?.()[0] ?? {};
      const kubelet = joinHostPort(host.nodeIp, settings.LISTEN_ADDRESS.port);
      components.bus.publish(usageSubject(name), await readKubeletUsage(name, kubelet, { ca, cert, key }));
      lastProblem = '';
    } catch (error) {
      if (errorMessage(error) !== lastProblem) logger.warn({ err: error }, 'cannot read the usage from the kubelet');
      lastProblem = errorMessage(error);
    }
  });
  process.add({ name: 'kubelet usage', stop: () => task.stop() });
  task.start();
}
