import { rbac } from '#api';
import { electedComponent, users } from '#process';

export const component = electedComponent({
  name: 'scheduler',
  description: 'finds nodes for pods',
  actsAs: [users.scheduler],
  roles: [
    {
      name: 'nestor:fair-shares',
      namespace: 'kube-system',
      user: users.scheduler,
      rules: [rbac.rule('create patch', 'core', 'configmaps', 'fair-shares')],
    },
    { name: 'nestor:fair-shares', user: users.scheduler, rules: [rbac.rule('list watch', 'apps', 'daemonsets')] },
  ],
  settings: {
    SCHEDULER_NAME: {
      kind: 'string',
      default: 'default-scheduler',
      help: 'schedules the pods with this spec.schedulerName',
    },
    SCHEDULER_CONFIG_FILE: {
      kind: 'file',
      optional: true,
      absent: 'one profile, named by SCHEDULER_NAME',
      help: 'a KubeSchedulerConfiguration, which defines the profiles',
    },
    FAIR_SHARES: {
      kind: 'bool',
      default: 'false',
      help: 'share the cluster between namespaces, or teams of them, by dominant resource fairness',
    },
  },
  async create(
    { SCHEDULER_NAME: schedulerName, SCHEDULER_CONFIG_FILE: configuration, FAIR_SHARES: fairShares },
    dependencies,
  ) {
    const { createScheduler } = await import('./index.js');
    return createScheduler(
      { schedulerName, configuration, fairShares },
      dependencies.as(users.scheduler, 'kube-scheduler'),
    );
  },
});
