import { type Node } from '#api';
import { type DeepReadonly } from '#machinery';

/** Whether upstream's kubelet runs the pods of a node. Nestor's node agent never reports one of these runtimes. */
export function runsKubelet({ status }: DeepReadonly<Node>): boolean {
  return /^(containerd|cri-o):/.test(status?.nodeInfo?.containerRuntimeVersion ?? '');
}
