import { parseQuantity, wholeValue } from '#machinery';
import { type SandboxConfig } from '../../../container-runtime';

const maxBurst = 2 ** 32 - 1;

/** The arguments that containerd gives to plugins with the matching capability. */
export function capabilityArguments({
  portMappings,
  annotations,
  cgroupParent,
}: SandboxConfig): Readonly<Record<string, unknown>> {
  const ingress = bitsPerSecond(annotations['kubernetes.io/ingress-bandwidth']);
  const egress = bitsPerSecond(annotations['kubernetes.io/egress-bandwidth']);
  const bandwidth = {
    ...(ingress === undefined ? {} : { ingressRate: ingress, ingressBurst: maxBurst }),
    ...(egress === undefined ? {} : { egressRate: egress, egressBurst: maxBurst }),
  };
  return {
    ...(portMappings.length === 0
      ? {}
      : {
          portMappings: portMappings.map(({ hostPort, containerPort, protocol, hostIp = '' }) => ({
            hostPort,
            containerPort,
            protocol: protocol.toLowerCase(),
            hostIP: hostIp,
          })),
        }),
    ...(Object.keys(bandwidth).length === 0 ? {} : { bandwidth }),
    ...(Object.keys(annotations).length === 0 ? {} : { 'io.kubernetes.cri.pod-annotations': annotations }),
    ...(cgroupParent === undefined ? {} : { cgroupPath: cgroupParent }),
  };
}

/** `CNI_ARGS`: which pod the interface is for. */
export function podArguments(sandboxId: string, { pod }: SandboxConfig): string {
  return [
    'IgnoreUnknown=1',
    `K8S_POD_NAMESPACE=${pod.namespace}`,
    `K8S_POD_NAME=${pod.name}`,
    `K8S_POD_INFRA_CONTAINER_ID=${sandboxId}`,
    `K8S_POD_UID=${pod.uid}`,
  ].join(';');
}

function bitsPerSecond(quantity: string | undefined): number | undefined {
  return quantity === undefined ? undefined : Number(wholeValue(parseQuantity(quantity)));
}
