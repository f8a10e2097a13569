import { type AccessRequest, type ResourceType } from '../../kubernetes';
import { type ActionObject } from '../common/workload';

export type ActionId =
  | 'scale'
  | 'restart'
  | 'pause'
  | 'resume'
  | 'rollback'
  | 'trigger'
  | 'suspend'
  | 'unsuspend'
  | 'cordon'
  | 'uncordon'
  | 'drain'
  | 'delete';

interface ActionRule {
  /** By `kind.group`; without it, any type with the verb. */
  kinds?: readonly string[];
  appliesTo?: (object: ActionObject) => boolean;
  /** The request that it needs permission for. The type must have this verb or subresource. */
  verb: string;
  subresource?: string;
  /** If it acts on another resource than the object's own, in any namespace that the object is not in. */
  resource?: { group: string; plural: string };
}

const rollouts = ['Deployment.apps', 'StatefulSet.apps', 'DaemonSet.apps'];

/** All actions, in the order of their buttons. */
const rules: Readonly<Record<ActionId, ActionRule>> = {
  scale: { verb: 'patch', subresource: 'scale' },
  restart: { kinds: rollouts, verb: 'patch' },
  pause: { kinds: ['Deployment.apps'], appliesTo: ({ spec }) => !spec?.paused, verb: 'patch' },
  resume: { kinds: ['Deployment.apps'], appliesTo: ({ spec }) => spec?.paused === true, verb: 'patch' },
  rollback: { kinds: rollouts, verb: 'patch' },
  trigger: { kinds: ['CronJob.batch'], verb: 'create', resource: { group: 'batch', plural: 'jobs' } },
  suspend: { kinds: ['CronJob.batch', 'Job.batch'], appliesTo: ({ spec }) => !spec?.suspend, verb: 'patch' },
  unsuspend: {
    kinds: ['CronJob.batch', 'Job.batch'],
    appliesTo: ({ spec }) => spec?.suspend === true,
    verb: 'patch',
  },
  cordon: { kinds: ['Node.'], appliesTo: ({ spec }) => !spec?.unschedulable, verb: 'patch' },
  uncordon: { kinds: ['Node.'], appliesTo: ({ spec }) => spec?.unschedulable === true, verb: 'patch' },
  drain: { kinds: ['Node.'], verb: 'create', subresource: 'eviction', resource: { group: '', plural: 'pods' } },
  delete: { verb: 'delete' },
};

/** Actions that are sent for many objects as for one. */
const bulkActions = ['scale', 'restart', 'cordon', 'uncordon', 'delete'] as const;
export type BulkActionId = (typeof bulkActions)[number];

/** What can be done with several objects of a type at once. */
export function bulkActionsOf(type: ResourceType): BulkActionId[] {
  return bulkActions.filter((id) => fits(type, rules[id]));
}

function fits(type: ResourceType, { kinds, verb, subresource, resource }: ActionRule): boolean {
  if (kinds !== undefined && !kinds.includes(`${type.kind}.${type.group}`)) return false;
  if (resource !== undefined) return true;
  return subresource === undefined ? type.verbs.includes(verb) : type.subresources.includes(subresource);
}

/** The actions that make sense for an object, with the request that each needs permission for. */
export function actionsOf(type: ResourceType, object: ActionObject): { id: ActionId; access: AccessRequest }[] {
  return (Object.entries(rules) as [ActionId, ActionRule][])
    .filter(([, rule]) => fits(type, rule) && (rule.appliesTo?.(object) ?? true))
    .map(([id, { verb, subresource, resource }]) => ({
      id,
      access: {
        verb,
        group: resource?.group ?? type.group,
        resource: resource?.plural ?? type.plural,
        subresource,
        namespace: object.metadata.namespace,
        // RBAC may allow a single object by its name.
        name: resource === undefined ? object.metadata.name : undefined,
      },
    }));
}
