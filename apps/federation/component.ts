import { rbac } from '#api';
import { electedComponent, users } from '#process';
import { settings } from './src/settings';

const { recordEvents, rule } = rbac;

export const component = electedComponent({
  name: 'federation',
  description: 'places workloads on other clusters, by propagation policies',
  runsIn: ['federation'],
  actsAs: [users.federation],
  readsAs: users.informers,
  roles: [
    // The role for the Secrets with the credentials of member clusters is created with them.
    {
      name: 'nestor:federation',
      user: users.federation,
      rules: [
        rule('create get patch', 'apiextensions.k8s.io', 'customresourcedefinitions'),
        rule('get patch update', 'cluster.karmada.io', 'clusters clusters/status'),
        rule('create delete get patch update', 'work.karmada.io', 'clusterresourcebindings resourcebindings'),
        rule('update', 'work.karmada.io', 'clusterresourcebindings/status resourcebindings/status'),
        rule('get', 'multicluster.x-k8s.io', 'serviceimports'),
        rule('update', 'multicluster.x-k8s.io', 'serviceimports/status'),
        rule('get', 'apps', 'daemonsets deployments replicasets statefulsets'),
        rule('update', 'apps', 'daemonsets/status deployments/status replicasets/status statefulsets/status'),
        rule('get', 'autoscaling', 'horizontalpodautoscalers'),
        rule('update', 'autoscaling', 'horizontalpodautoscalers/status'),
        rule('get', 'batch', 'cronjobs'),
        rule('delete get', 'batch', 'jobs'),
        rule('update', 'batch', 'cronjobs/status jobs/status'),
        rule('get', 'core', 'persistentvolumeclaims persistentvolumes pods services'),
        rule('update', 'core', 'persistentvolumeclaims/status persistentvolumes/status pods/status services/status'),
        rule('get', 'networking.k8s.io', 'ingresses'),
        rule('update', 'networking.k8s.io', 'ingresses/status'),
        recordEvents,
      ],
    },
  ],
  settings,
  async create(values, dependencies) {
    const { createFederation, federationConfig } = await import('./index.js');
    return createFederation(federationConfig(values), dependencies.as(users.federation, 'federation'));
  },
});
