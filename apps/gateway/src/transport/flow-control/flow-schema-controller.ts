import { type FlowSchema, resources } from '#api';
import { type DeepReadonly, formatTime, goQuote, type Timer } from '#machinery';
import { ResourceController } from '../../core/resources/resource-controller';

/** Those that exist at the start can wait, since the start would otherwise take longer. */
const existingAfterMs = 5_000;
const fieldManager = 'api-priority-and-fairness-config-consumer-v1';

/** Reports in the condition `Dangling` of FlowSchemas whether their priority level exists. */
export class FlowSchemaController extends ResourceController<FlowSchema> {
  protected readonly resource = resources.flowSchemas;
  private timer: Timer | undefined;
  private endLevels: (() => void) | undefined;

  protected override start(addAll: () => void): void {
    this.timer = this.clock.setTimer(existingAfterMs, addAll);
    const { cache } = this.table.require(resources.priorityLevelConfigurations);
    this.endLevels = cache.subscribe({ onEvents: addAll, onReset: addAll });
  }

  override async beforeApplicationShutdown(): Promise<void> {
    this.timer?.cancel();
    this.endLevels?.();
    await super.beforeApplicationShutdown();
  }

  protected async reconcile({ metadata, spec, status }: DeepReadonly<FlowSchema>): Promise<boolean> {
    const level = spec?.priorityLevelConfiguration.name ?? '';
    const levels = this.table.require(resources.priorityLevelConfigurations);
    const exists = levels.cache.get(levels.key('', level)) !== undefined;
    const subject = `This FlowSchema references the PriorityLevelConfiguration object named ${goQuote(level)}`;
    const wanted = exists
      ? { status: 'False', reason: 'Found', message: `${subject} and it exists` }
      : { status: 'True', reason: 'NotFound', message: `${subject} but there is no such object` };
    const found = status?.conditions?.find(({ type }) => type === 'Dangling');
    if (found?.status === wanted.status && found.reason === wanted.reason && found.message === wanted.message)
      return true;
    const name = metadata?.name ?? '';
    const condition = { type: 'Dangling', ...wanted, lastTransitionTime: formatTime(this.clock.now()) };
    const { group, version, kind } = this.resource;
    const patch = { apiVersion: `${group}/${version}`, kind, metadata: { name }, status: { conditions: [condition] } };
    const options = { subresource: 'status', fieldManager, force: true };
    await this.client.patch(this.resource, { namespace: '', name }, 'apply', patch, options);
    return true;
  }
}
