// Invariants that hold at every moment, also during faults.
import { resources } from '#api';
import { type RawCall } from '#client';
import { getOrCreate, keyOf, type KubernetesObject } from '#machinery';
import { type Reply } from '../../../../libs/client/src/transport';
import { type Host } from '../stand-ins/host';
import { type Invariant, type Kernel } from '../world/kernel';
import { type Ledger } from './ledger';

type Claim = readonly [thing: string | number | undefined, holder: string];

function checkUnique(kernel: Kernel, invariant: Invariant, claims: readonly Claim[]): void {
  const holders = new Map<Claim[0], string>();
  for (const [thing, holder] of claims) {
    const first = getOrCreate(holders, thing, () => holder);
    if (thing !== undefined && first !== holder)
      kernel.fail(invariant, `${thing} belongs to ${first} and to ${holder}`);
  }
}

/** No two Services share a cluster IP or a node port, and no two nodes a pod CIDR. */
export function watchAddresses(kernel: Kernel, ledger: Ledger): void {
  ledger.onChange(resources.services, () => {
    const claims = ledger.list(resources.services).flatMap((service) => {
      const { clusterIPs = [], ports = [] } = service.spec ?? {};
      const addresses = [...clusterIPs.filter((ip) => ip !== 'None'), ...ports.map(({ nodePort }) => nodePort)];
      return addresses.map((address): Claim => [address, `Service ${keyOf(service)}`]);
    });
    checkUnique(kernel, 'unique-addresses', claims);
  });
  ledger.onChange(resources.nodes, () => {
    const claims = ledger.list(resources.nodes).map((node): Claim => [node.spec?.podCIDR, node.metadata.name]);
    checkUnique(kernel, 'unique-addresses', claims);
  });
}

/** Looks at what really runs, whatever the API says: one container for each pod name, and one sandbox for each address. */
export function watchContainers(kernel: Kernel, hosts: readonly Host[]): void {
  const check = async (): Promise<void> => {
    const identities: Claim[] = [];
    const addresses: Claim[] = [];
    for (const { name, runtime } of hosts) {
      for (const { pod, state, attempt } of await runtime.listContainers()) {
        if (state !== 'running') continue;
        identities.push([`${pod.namespace}/${pod.name}`, `attempt ${attempt} of pod ${pod.uid} on ${name}`]);
      }
      for (const { pod, state, ip } of await runtime.listSandboxes())
        if (state === 'ready') addresses.push([ip, `${pod.name} (${pod.uid}) on ${name}`]);
    }
    checkUnique(kernel, 'one-pod-per-identity', identities);
    checkUnique(kernel, 'unique-addresses', addresses);
  };
  for (const { runtime } of hosts) {
    runtime.watch(({ type, containerId, podUid }) => {
      kernel.trace(() => `container ${containerId.slice(-4)} of ${podUid} ${type}`);
      if (type === 'started') void check();
    });
  }
}

/** A Job never counts more pods than have ended. As upstream, a pod that is deleted before it has succeeded counts as failed. */
export function watchJobs(kernel: Kernel, ledger: Ledger): void {
  const byJob = new Map<string, Record<'succeeded' | 'failed', Set<string>>>();
  const endedPodsOf = (uid: string) =>
    getOrCreate(byJob, uid, () => ({ succeeded: new Set<string>(), failed: new Set<string>() }));
  ledger.onChange(resources.pods, ({ object: pod }) => {
    const owner = pod?.metadata.ownerReferences?.find(({ kind }) => kind === 'Job');
    if (pod === undefined || owner === undefined) return;
    const { uid, deletionTimestamp } = pod.metadata;
    if (pod.status?.phase === 'Succeeded') endedPodsOf(owner.uid).succeeded.add(uid);
    else if (pod.status?.phase === 'Failed' || deletionTimestamp !== undefined) endedPodsOf(owner.uid).failed.add(uid);
  });
  ledger.onChange(resources.jobs, ({ object: job }) => {
    if (job === undefined) return;
    const { succeeded = 0, failed = 0 } = job.status ?? {};
    const ended = endedPodsOf(job.metadata.uid);
    const total = new Set([...ended.succeeded, ...ended.failed]).size;
    if (succeeded <= ended.succeeded.size && failed <= ended.failed.size && succeeded + failed <= total) return;
    const truth = `of its ${total} ended pods ${ended.succeeded.size} succeeded and ${ended.failed.size} failed`;
    kernel.fail('jobs-count-once', `${keyOf(job)} counts ${succeeded} successes and ${failed} failures, but ${truth}`);
  });
}

/** The store commits a leader's write only while the Lease names that leader. */
export function checkFence(kernel: Kernel, ledger: Ledger, { method, path, fence, body }: RawCall, reply: Reply): void {
  if (fence === undefined || reply.status >= 300) return;
  const [sent, written] = [body, reply.body].map(
    (one) => (one as KubernetesObject | undefined)?.metadata?.resourceVersion,
  );
  // Otherwise the request may have changed nothing, and the version in the response is another writer's.
  const hasWritten = written !== undefined && (method === 'POST' || (sent !== undefined && sent !== written));
  if (!hasWritten) return;
  const lease = ledger.list(resources.leases, Number(written)).find((one) => one.metadata.name === fence.lease.name);
  const holder = lease?.spec?.holderIdentity;
  if (holder !== fence.holder)
    kernel.fail('one-leader', `${fence.holder} wrote ${path} at revision ${written}, when ${holder} led`);
}
