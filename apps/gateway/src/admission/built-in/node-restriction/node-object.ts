import { type Node } from '#api';
import { type DeepReadonly, goQuote, jsonEquals } from '#machinery';
import { type AdmissionRequest, refusal } from '../../admission';
import { forbiddenLabels } from './labels';

/**
 * A node agent may only write its own Node object. It may not change taints, owners or reserved labels, with which it
 * could attract pods or have itself deleted.
 */
export function checkNode(node: string, request: AdmissionRequest): void {
  const quoted = goQuote(node);
  if (request.name !== node) {
    throw refusal(request, `node ${quoted} is not allowed to modify node ${goQuote(request.name)}`);
  }
  const object: Node | undefined = request.object;
  const old: DeepReadonly<Node> | undefined = request.old;
  if (request.operation === 'CREATE') {
    if (object?.spec?.configSource !== undefined) {
      throw refusal(request, `node ${quoted} is not allowed to create pods with a non-nil configSource`);
    }
    const labels = forbiddenLabels(object?.metadata?.labels, undefined);
    if (labels.length > 0) {
      throw refusal(request, `node ${quoted} is not allowed to set the following labels: ${labels.join(', ')}`);
    }
  }
  if (request.operation === 'UPDATE') {
    const { configSource } = object?.spec ?? {};
    if (configSource !== undefined && !jsonEquals(configSource, old?.spec?.configSource)) {
      throw refusal(request, `node ${quoted} is not allowed to update configSource to a new non-nil configSource`);
    }
    if (!jsonEquals(object?.spec?.taints ?? [], old?.spec?.taints ?? [])) {
      throw refusal(request, `node ${quoted} is not allowed to modify taints`);
    }
    if (!jsonEquals(object?.metadata?.ownerReferences ?? [], old?.metadata?.ownerReferences ?? [])) {
      throw refusal(request, `node ${quoted} is not allowed to modify ownerReferences`);
    }
    const labels = forbiddenLabels(object?.metadata?.labels, old?.metadata?.labels);
    if (labels.length > 0) throw refusal(request, `is not allowed to modify labels: ${labels.join(', ')}`);
  }
}
