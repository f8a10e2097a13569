import { type Pod } from '#api';
import { type DeepReadonly } from '#machinery';

/** Whether the exit of one container can restart all containers of the pod (KEP-5532). */
export function mayRestartAllContainers({ spec }: DeepReadonly<Pod>): boolean {
  return [spec?.initContainers, spec?.containers].some((containers) =>
    containers?.some(({ restartPolicyRules }) =>
      restartPolicyRules?.some(({ action }) => action === 'RestartAllContainers'),
    ),
  );
}
