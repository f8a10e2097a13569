// Control planes of several processes, each with the same simulated nodes.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { startUpstream } from '../api/servers.mjs';
import { Api } from '../distributed/api.mjs';
import { startProcesses } from '../distributed/clusters.mjs';
import { cpuMilliseconds, residentMegabytes, withChildren } from '../process-usage.mjs';

const unlimited = { 'kube-api-qps': 100_000, 'kube-api-burst': 100_000, 'leader-elect': false };
const controllerManager = {
  ...unlimited,
  'use-service-account-credentials': true,
  // On few cores, the burst can delay heartbeats until nodes are NotReady. Unlike kubelets, simulated nodes never report Ready again.
  'node-monitor-grace-period': '1h',
};

/**
 * Without the limits on the request rates of its components.
 * @param program path of kube-apiserver, beside kube-controller-manager and kube-scheduler
 */
export async function startUpstreamControlPlane(program, nodes) {
  const server = await startUpstream(program, {
    'kube-controller-manager': controllerManager,
    'kube-scheduler': unlimited,
  });
  return addSimulatedNodes(server, nodes);
}

/** A process for each component, with one store member, one gateway and one broker, as upstream has one etcd and one kube-apiserver. */
export async function startSeparateServices(nodes) {
  const cluster = await startProcesses({ nodes: 0 });
  const api = new Api(cluster.server, cluster.kubeconfig);
  const pids = () => [...cluster.children.values()].flatMap(({ pid }) => withChildren(pid));
  const server = {
    url: cluster.server,
    admin: api.tls,
    call: (...args) => api.call(...args),
    cpuMilliseconds: () => cpuMilliseconds(pids()),
    residentMegabytes: () => residentMegabytes(pids()),
    stop() {
      api.close();
      return cluster.stop();
    },
  };
  return addSimulatedNodes(server, nodes);
}

async function addSimulatedNodes(server, nodes) {
  // In a process of their own, so that they do not delay the client whose writes are timed.
  const child = fork(new URL('simulated-nodes.mjs', import.meta.url));
  const exit = once(child, 'exit');
  child.send({ ...server.admin, url: server.url, nodes });
  const [outcome] = await Promise.race([once(child, 'message'), exit]);
  if (outcome !== 'registered') {
    await server.stop();
    throw new Error('the simulated nodes could not register');
  }
  return {
    call(...args) {
      if (child.exitCode !== null) return Promise.reject(new Error('the process of the simulated nodes has ended'));
      return server.call(...args);
    },
    cpuMilliseconds: () => server.cpuMilliseconds() + cpuMilliseconds([child.pid]),
    residentMegabytes: () => server.residentMegabytes() + residentMegabytes([child.pid]),
    async stop() {
      child.kill();
      await exit;
      await server.stop();
    },
  };
}
