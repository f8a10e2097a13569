import { rbac } from '#api';
import { busSettings, databaseSettings, electedComponent, users } from '#process';
import { settings } from './src/settings';

const { read, rule, urls } = rbac;

export const component = electedComponent({
  name: 'dashboard',
  description: 'the web page for the cluster, and what the API forgets',
  runsIn: [],
  actsAs: [users.controller('dashboard')],
  readsAs: users.informers,
  serves: ['nestor-dashboard.kube-system.svc', 'localhost'],
  roles: [
    {
      name: 'system:controller:dashboard',
      user: users.controller('dashboard'),
      rules: [
        rule(read, 'core', 'events'),
        rule('get', 'core', 'namespaces'),
        rule(read, 'metrics.k8s.io', 'nodes pods'),
        rule('list', 'servers.nestor.dev', 'volumes'),
        rule('get', 'core', 'nodes/metrics'),
        rule('list', 'rbac.authorization.k8s.io', 'rolebindings'),
        rule('create', 'coordination.k8s.io', 'leases'),
        rule('get update', 'coordination.k8s.io', 'leases', 'nestor-history'),
        urls('post', '/nestor/v1/changes'),
      ],
    },
  ],
  settings: { ...databaseSettings, ...settings, API_SERVERS: busSettings.API_SERVERS },
  async create(values, dependencies) {
    const { createDashboard, dashboardConfig } = await import('./index.js');
    return createDashboard(dashboardConfig(values, dependencies), dependencies.forController('dashboard'));
  },
});
