import { type ClusterView } from '../cluster-view';
import { problem, type RuleResult } from '../finding';
import { containersOf, type Workload } from '../workloads';

const runtimeSocket = /^(\/var)?\/run\/((k3s\/)?containerd|crio)(\/(\w+\.sock)?)?$/;
const kubeletSocket = /^\/var\/lib\/kubelet\/(device-plugins|pod-resources)(\/|$)/;
const dockerSocket = /^(\/var)?\/run\/docker\.sock$/;

/**
 * What a workload needs and one of its nodes lacks: a socket of a container runtime or of the kubelet, or a claimed device.
 * @param isFailing whether its pods fail
 */
export function unmetNodeNeed(view: ClusterView, { spec, pods }: Workload, isFailing: boolean): RuleResult | undefined {
  const hasNodeWith = (runtime: RegExp): boolean =>
    pods.some((pod) =>
      runtime.test(view.find('Node', '', pod.spec?.nodeName ?? '')?.status?.nodeInfo?.containerRuntimeVersion ?? ''),
    );
  const lacksKubelet = (): boolean => hasNodeWith(/^(native|docker|fake):/);
  const [claim] = spec.resourceClaims ?? [];
  if (claim !== undefined && lacksKubelet())
    return problem('device-claim-unsupported', { name: claim.name }, { field: ['resourceClaims', 0] });
  for (const [index, { name, hostPath }] of (spec.volumes ?? []).entries()) {
    if (hostPath === undefined) continue;
    if (!containersOf(spec).some(({ container }) => container.volumeMounts?.some((mount) => mount.name === name)))
      continue;
    const { path } = hostPath;
    const details = { field: ['volumes', index, 'hostPath', 'path'] } as const;
    if ((runtimeSocket.test(path) || kubeletSocket.test(path)) && lacksKubelet())
      return problem('needs-kubelet', { path }, details);
    // Docker may run beside the node's own runtime, so a working pod has found its socket.
    if (dockerSocket.test(path) && (isFailing || view.snapshot.isSimulated) && hasNodeWith(/^(?!docker:)./))
      return problem('needs-docker', { path }, details);
  }
  return undefined;
}
