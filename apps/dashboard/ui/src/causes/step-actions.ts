import type { Problem, Step, StepId } from '#diagnosis';
import type { VolumeRequest } from '../operations';
import { listPath, objectPath } from '../router/routes';

/** A change of one object. `resource` is written as kubectl does. */
export interface ObjectChange {
  type: 'object';
  change: 'delete' | 'force-delete' | 'undo' | 'resume' | 'uncordon' | 'create';
  resource: string;
  namespace?: string;
  name: string;
}

/** A step that the page takes in a dialog. */
export type DialogAction =
  | ObjectChange
  | { type: 'backup' }
  | { type: 'volume'; request: VolumeRequest }
  | { type: 'restore'; backup: string; options: object; confirmName: string };

export type StepAction = DialogAction | { type: 'link'; path: string };

/** A step is offered only with all the parameters of its command, so none of those is missing. */
type Params = Readonly<Record<string, string>>;

const linkToList = (resource: string, query?: Record<string, string | undefined>): StepAction => ({
  type: 'link',
  path: listPath(resource, query),
});

function linkToLog(name = '', namespace?: string): StepAction {
  return { type: 'link', path: objectPath({ resource: 'pods', namespace, name, tab: 'logs' }) };
}

function changeObject(change: ObjectChange['change'], resource: string, name = '', namespace?: string): StepAction {
  return { type: 'object', change, resource, name, namespace };
}

/** The servers' API addresses a volume by its claim. For a volume without a claim, `target` is the volume's name. */
function changeVolume({ target = '' }: Params, request: Omit<VolumeRequest, 'claim'>): StepAction | undefined {
  return target.includes('/') ? { type: 'volume', request: { ...request, claim: target } } : undefined;
}

/** `backup` is a URL whose last segment is the backup's name. */
function restore({ backup = '' }: Params, options: object, confirmName = ''): StepAction {
  const name = backup.slice(backup.lastIndexOf('/') + 1);
  return { type: 'restore', backup: name, options: { ...options, overwrite: true }, confirmName };
}

const actions: Partial<Record<StepId, (params: Params) => StepAction | undefined>> = {
  'create-service-account': ({ name, namespace }) => changeObject('create', 'serviceaccounts', name, namespace),
  'resume-rollout': ({ name, namespace }) => changeObject('resume', 'deployments.apps', name, namespace),
  'undo-rollout': ({ name, namespace }) => changeObject('undo', 'deployments.apps', name, namespace),
  'delete-pod': ({ pod, namespace }) => changeObject('delete', 'pods', pod, namespace),
  'force-delete-pod': ({ pod, namespace }) => changeObject('force-delete', 'pods', pod, namespace),
  'uncordon-node': ({ cordonedNode }) => changeObject('uncordon', 'nodes', cordonedNode),
  'delete-node': ({ lostNode }) => changeObject('delete', 'nodes', lostNode),

  'describe-limit-ranges': ({ namespace }) => linkToList('limitranges', { namespace }),
  'read-container-log': ({ pod, namespace }) => linkToLog(pod, namespace),
  'read-previous-log': ({ restartedPod, namespace }) => linkToLog(restartedPod, namespace),
  'list-pod-labels': ({ namespace }) => linkToList('pods', { namespace }),
  'list-storage-classes': () => linkToList('storageclasses.storage.k8s.io'),
  'list-ingress-classes': () => linkToList('ingressclasses.networking.k8s.io'),
  'list-node-labels': () => linkToList('nodes'),
  'list-volumes': () => ({ type: 'link', path: '/volumes' }),

  'take-backup': () => ({ type: 'backup' }),
  'restore-claim': (params) => restore(params, { claim: params.restoredClaim }, params.restoredClaim),
  'restore-node-volumes': (params) =>
    restore(params, { node: params.machine, toNode: params.targetNode }, params.machine),

  'promote-standby': (params) => changeVolume(params, { action: 'promote', fieldValue: params.standby }),
  'roll-back-volume': (params) => changeVolume(params, { action: 'rollback', snapshot: params.snapshot }),
  'copy-snapshot': (params) =>
    changeVolume(params, { action: 'restore', snapshot: params.snapshot, fieldValue: params.copyName }),
  'accept-loss': (params) => changeVolume(params, { action: 'accept-loss' }),
  'delete-snapshot': (params) => changeVolume(params, { action: 'delete-snapshot', snapshot: params.snapshot }),
};

/** How the page takes a step of a problem. Undefined if only its command can. */
export function findStepAction({ id, command }: Step, params: Problem['params']): StepAction | undefined {
  const hasPlaceholder = command.some((word) => /<\w+>$/.test(word));
  if (hasPlaceholder) return undefined;
  return actions[id]?.(Object.fromEntries(Object.entries(params).map(([name, value]) => [name, String(value)])));
}

/** Whether the action uses the servers' API, which only a cluster of `nestor server` has. */
export function needsServers(action: StepAction): boolean {
  return action.type === 'link' ? action.path === '/volumes' : action.type !== 'object';
}
