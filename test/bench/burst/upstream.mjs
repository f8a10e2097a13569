// Upstream's control plane with simulated nodes, and without the limits on the request rates of its components.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { startUpstream } from '../api/servers.mjs';
import { cpuMilliseconds, residentMegabytes } from '../process-usage.mjs';

const unlimited = { 'kube-api-qps': 100_000, 'kube-api-burst': 100_000, 'leader-elect': false };
const controllerManager = {
  ...unlimited,
  'use-service-account-credentials': true,
  // On few cores, the burst can delay heartbeats until nodes are NotReady. Unlike kubelets, simulated nodes never report Ready again.
  'node-monitor-grace-period': '1h',
};

/** @param program path of kube-apiserver, beside kube-controller-manager and kube-scheduler */
export async function startControlPlane(program, nodes) {
  const server = await startUpstream(program, {
    'kube-controller-manager': controllerManager,
    'kube-scheduler': unlimited,
  });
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
