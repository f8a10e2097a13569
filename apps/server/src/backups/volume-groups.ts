import { type Pod } from '#api';
import { type DeepReadonly, errorMessage } from '#machinery';
import { type Hook, hookOf, type HookPhase } from './hooks';
import { type NamespaceMessages } from './namespace-messages';

/** Volumes that are copied at the same moment, with the running pods that use them. */
export interface VolumeGroup {
  readonly volumes: readonly string[];
  readonly pods: readonly DeepReadonly<Pod>[];
}

/**
 * Puts the volumes of a pod into one group, since a database may have its log and its tables on different ones. Pods that share a
 * volume are in one group, too. Pods without volumes have a group for their hooks.
 * @param volumes `claim` is `namespace/name`
 */
export function groupVolumes(
  volumes: readonly { readonly name: string; readonly claim?: string }[],
  pods: readonly DeepReadonly<Pod>[],
): VolumeGroup[] {
  let groups: VolumeGroup[] = volumes.map(({ name }) => ({ volumes: [name], pods: [] }));
  for (const pod of pods) {
    const { namespace, name } = pod.metadata ?? {};
    const claims = (pod.spec?.volumes ?? []).flatMap((volume) => {
      const claim = volume.ephemeral ? `${name}-${volume.name}` : volume.persistentVolumeClaim?.claimName;
      return claim === undefined ? [] : `${namespace}/${claim}`;
    });
    const used = volumes.filter(({ claim = '' }) => claims.includes(claim));
    const joined = groups.filter((group) => used.some((volume) => group.volumes.includes(volume.name)));
    groups = [
      ...groups.filter((group) => !joined.includes(group)),
      { volumes: joined.flatMap((group) => group.volumes), pods: [...joined.flatMap((group) => group.pods), pod] },
    ];
  }
  return groups;
}

export type HookRunner = (pod: DeepReadonly<Pod>, hook: Hook, phase: HookPhase) => Promise<void>;

/**
 * Calls `copy` between the pre and the post hooks of the pods, unless a pre hook fails. The post hook of a pod runs whenever its pre
 * hook has had its turn, since it may have to release a lock.
 * @returns whether `copy` was called
 */
export async function betweenHooks(
  pods: readonly DeepReadonly<Pod>[],
  exec: HookRunner,
  { problems, notes }: Record<'problems' | 'notes', NamespaceMessages>,
  copy: () => Promise<void>,
): Promise<boolean> {
  const run = async (pod: DeepReadonly<Pod>, phase: HookPhase): Promise<boolean> => {
    const namespace = pod.metadata?.namespace ?? '';
    const name = `pod ${namespace}/${pod.metadata?.name}`;
    const hook = hookOf(pod, phase, (message) => notes.add(namespace, `${name}: ${message}`));
    try {
      if (hook !== undefined) await exec(pod, hook, phase);
      return true;
    } catch (error) {
      const mayContinue = hook?.onError === 'Continue';
      (mayContinue ? notes : problems).add(namespace, `the ${phase} hook of ${name} failed: ${errorMessage(error)}`);
      return mayContinue;
    }
  };
  const prepared: DeepReadonly<Pod>[] = [];
  try {
    for (const pod of pods) {
      prepared.push(pod);
      if (!(await run(pod, 'pre'))) return false;
    }
    await copy();
    return true;
  } finally {
    for (const pod of prepared) await run(pod, 'post');
  }
}
