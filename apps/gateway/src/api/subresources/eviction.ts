import { Inject, Injectable } from '@nestjs/common';
import { type Eviction, type Pod, resources, schemaFor } from '#api';
import {
  badRequest,
  type Clock,
  type DeepReadonly,
  formatTime,
  type KubernetesObject,
  unknownError,
  withoutCondition,
} from '#machinery';
import { AdmissionChain } from '../../admission/admission';
import { decodeBody } from '../../core/codec/decode-body';
import { type ApiRequest } from '../../core/request/api-request';
import { type ApiResult } from '../../core/request/api-result';
import { parseWriteOptions } from '../../core/request/options';
import { type RequestInfo } from '../../core/request/request-info';
import { ResourceTable } from '../../core/resources/resource-table';
import { CLOCK } from '../../core/tokens';
import { admissionRequest } from '../../storage/registry/admission-request';
import { type DeleteOptions, checkPreconditions, validateDeleteOptions } from '../../storage/registry/deletion';
import { Reader } from '../../storage/registry/reader';
import { Writer } from '../../storage/registry/writer';
import { ResourceHandlers } from '../resource-handlers';
import { type SubresourceHandler } from '../subresource-handler';
import { budgetOf, isExempt, takeFromBudget } from './disruption-budget';
import { createdStatus } from './success';

const schema = schemaFor('policy', 'v1', 'Eviction');
// Clients before v1.22 send v1beta1, which has the same fields.
const expected = { group: 'policy', version: 'v1', alsoVersions: ['v1beta1'], kind: 'Eviction', schema };

/** Handles `pods/eviction`: deletes a pod unless a disruption budget forbids it (429). */
@Injectable()
export class EvictionHandler implements SubresourceHandler {
  constructor(
    private readonly table: ResourceTable,
    private readonly reader: Reader,
    private readonly writer: Writer,
    private readonly handlers: ResourceHandlers,
    private readonly admission: AdmissionChain,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  async create(request: ApiRequest, info: RequestInfo): Promise<ApiResult> {
    const pods = this.table.require(resources.pods);
    const budgets = this.table.require(resources.podDisruptionBudgets);
    const options = parseWriteOptions(request.query, 'CreateOptions');
    const { context, warnings } = this.handlers.context(request, info, options, info.name);
    const eviction = (await decodeBody(request, expected, options.fieldValidation, context.warn)) as Eviction;
    if ((eviction.metadata?.name ?? '') !== info.name) {
      throw badRequest('name in URL does not match name in Eviction object');
    }
    const deleteOptions = (eviction.deleteOptions ?? {}) as DeleteOptions;
    validateDeleteOptions(deleteOptions);
    const admitted = admissionRequest('CREATE', pods, context, eviction, undefined);
    await this.admission.mutate(admitted);
    await this.admission.validate(admitted);
    const found = await this.reader.get(pods, info.namespace, info.name, '');
    const pod = found.object as DeepReadonly<Pod>;
    const dryRun = options.dryRun || (deleteOptions.dryRun ?? []).length > 0;
    const deletion = { ...context, subresource: '', options: { ...options, dryRun } };
    if (needsBudget(pod)) {
      const covering = budgetOf(budgets, pod);
      if (covering.length > 1) {
        throw unknownError(
          'This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.',
        );
      }
      const [budget] = covering;
      if (budget !== undefined && !isExempt(pod, budget))
        await takeFromBudget(this.writer, budgets, budget, info.name, deletion, this.clock.now());
    }
    // By this condition workload controllers distinguish disruptions from failures (KEP-3329).
    const now = formatTime(this.clock.now());
    checkPreconditions(pods, pod, deleteOptions);
    if (pod.metadata?.deletionTimestamp === undefined) {
      await this.writer.modify(pods, info.name, deletion, (old) => withDisruption(old, now));
    }
    await this.writer.delete(pods, info.name, deleteOptions, deletion);
    return createdStatus(warnings);
  }
}

function withDisruption(old: DeepReadonly<Pod>, now: string): KubernetesObject {
  const pod = old as Pod;
  const condition = {
    type: 'DisruptionTarget',
    status: 'True',
    lastProbeTime: null,
    lastTransitionTime: now,
    reason: 'EvictionByEvictionAPI',
    message: 'Eviction API: evicting',
  };
  const others = withoutCondition(pod.status, condition.type);
  return { ...pod, status: { ...pod.status, conditions: [...others, condition] } } as KubernetesObject;
}

/** Whether the eviction counts against disruption budgets. Pods that are not running or are terminating do not. */
function needsBudget(pod: DeepReadonly<Pod>): boolean {
  const phase = pod.status?.phase ?? '';
  return pod.metadata?.deletionTimestamp === undefined && !['Succeeded', 'Failed', 'Pending'].includes(phase);
}
