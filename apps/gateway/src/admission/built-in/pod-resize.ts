import { type Node, type Pod } from '#api';
import { ApiError, type DeepReadonly, goQuote, milliValue, parseQuantity, wholeValue, zeroQuantity } from '#machinery';
import { podRequests } from '#pods';
import { type AdmissionPlugin, type AdmissionRequest, type LookUp, refusal } from '../admission';

const units = { cpu: milliValue, memory: wholeValue };

/** Rejects a resize that the pod's node could never carry out. */
export function podResizeAdmission(lookUp: LookUp<Node>): AdmissionPlugin {
  return {
    name: 'PodResizeValidator',
    validate: (request) =>
      request.subresource === 'resize' && request.resource.definition.kind === 'Pod'
        ? check(request, lookUp)
        : undefined,
  };
}

async function check(request: AdmissionRequest, lookUp: LookUp<Node>): Promise<void> {
  const pod = request.object as DeepReadonly<Pod>;
  const name = pod.spec?.nodeName ?? '';
  if (name === '' || pod.metadata?.generation === request.old?.metadata?.generation) return;
  const node = await lookUp('', name);
  if (node === undefined) throw refusal(request, `node ${goQuote(name)} not found`);
  const system = node.metadata?.labels?.['kubernetes.io/os'] ?? 'linux';
  if (system !== 'linux') {
    const text = `pod resize is only supported on linux nodes, node ${goQuote(name)} is ${goQuote(system)}`;
    throw withCause(refusal(request, text), 'UnsupportedPlatform');
  }
  const requests = podRequests(pod);
  const lacking = Object.entries(units).flatMap(([resource, unit]) => {
    const requested = unit(requests.get(resource) ?? zeroQuantity);
    const allocatable = unit(parseQuantity(node.status?.allocatable?.[resource] ?? '0'));
    return requested > allocatable ? [`${resource}, requested: ${requested}, allocatable: ${allocatable}`] : [];
  });
  if (lacking.length === 0) return;
  const text = `node didn't have enough allocatable resources: ${lacking.join('; ')}`;
  throw withCause(refusal(request, text), 'NodeCapacity');
}

/** Autoscalers read the cause to decide whether to evict the pod instead. */
function withCause({ status }: ApiError, reason: string): ApiError {
  return new ApiError({ ...status, details: { ...status.details, causes: [{ reason }] } });
}
