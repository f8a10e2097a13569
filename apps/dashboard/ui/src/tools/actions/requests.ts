import { type KubernetesClient, type KubernetesObject, type ResourceType } from '../../kubernetes';
import { type ActionObject } from '../common/workload';
import { type Revision } from './revisions';

const at = ({ metadata: { namespace, name } }: KubernetesObject) => ({ namespace, name });

/** The requests that kubectl sends for the actions of the same name. */
export class ActionRequests {
  constructor(
    private readonly client: KubernetesClient,
    private readonly type: ResourceType,
    private readonly object: ActionObject,
  ) {}

  scale(replicas: number): Promise<unknown> {
    return this.client.patch(this.type, { ...at(this.object), subresource: 'scale' }, { spec: { replicas } });
  }

  /** A changed annotation of the pod template makes the controller replace all pods. */
  restart(now: Date): Promise<unknown> {
    const annotations = { 'kubectl.kubernetes.io/restartedAt': now.toISOString().replace(/\.\d+Z$/, 'Z') };
    return this.patchSpec({ template: { metadata: { annotations } } });
  }

  rollBack({ contentType, body }: Revision['patch']): Promise<unknown> {
    return this.client.patch(this.type, at(this.object), body, { contentType });
  }

  setPaused(paused: boolean): Promise<unknown> {
    return this.patchSpec({ paused });
  }

  setSuspended(suspend: boolean): Promise<unknown> {
    return this.patchSpec({ suspend });
  }

  setSchedulable(isSchedulable: boolean): Promise<unknown> {
    return this.patchSpec({ unschedulable: isSchedulable ? null : true });
  }

  /** Creates a Job from a CronJob, as `kubectl create job --from` does. */
  trigger(name: string): Promise<KubernetesObject> {
    const { metadata, spec } = this.object;
    const { metadata: template, spec: jobSpec } = spec?.jobTemplate ?? {};
    const owner = {
      apiVersion: 'batch/v1',
      kind: 'CronJob',
      name: metadata.name,
      uid: metadata.uid,
      controller: true,
    };
    const job = {
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: {
        name,
        labels: template?.labels,
        annotations: { 'cronjob.kubernetes.io/instantiate': 'manual', ...template?.annotations },
        ownerReferences: [owner],
      },
      spec: jobSpec,
    };
    return this.client.create({ ...this.type, plural: 'jobs' }, { namespace: metadata.namespace }, job);
  }

  delete(propagationPolicy: string, gracePeriodSeconds?: number): Promise<unknown> {
    // An object with the same name that was created meanwhile is not the one that was shown.
    const preconditions = { uid: this.object.metadata.uid };
    const body = { apiVersion: 'v1', kind: 'DeleteOptions', propagationPolicy, gracePeriodSeconds, preconditions };
    return this.client.delete(this.type, at(this.object), { body });
  }

  private patchSpec(spec: object): Promise<unknown> {
    return this.client.patch(this.type, at(this.object), { spec });
  }
}

/** `backup-manual-x7k2p`: valid as the name of a Job, which has at most 63 characters. */
export function manualJobName(cronJob: string, random: () => number): string {
  const suffix = Array.from({ length: 5 }, () => '23456789bcdfghjklmnpqrstvwxz'[Math.floor(random() * 28)]).join('');
  return `${cronJob.slice(0, 50).replace(/[-.]+$/, '')}-manual-${suffix}`;
}
