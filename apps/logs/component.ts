import { rbac } from '#api';
import { electedComponent, users } from '#process';
import { settings } from './src/settings';

const { announce, read, readAuthentication, rule } = rbac;

export const component = electedComponent({
  name: 'logs',
  description: 'collects and searches the logs of containers',
  runsIn: [],
  actsAs: [users.logs],
  readsAs: users.informers,
  serves: ['nestor-logs.kube-system.svc'],
  roles: [
    {
      name: 'nestor:log-service',
      user: users.logs,
      rules: [
        rule('get', 'core', 'nodes/log'),
        rule('get', 'core', 'namespaces pods'),
        rule('create', 'authorization.k8s.io', 'subjectaccessreviews'),
        rule('create', 'apiregistration.k8s.io', 'apiservices'),
        rule('delete get update', 'apiregistration.k8s.io', 'apiservices', 'v1alpha1.logs.nestor.dev'),
      ],
    },
    // The log service itself checks that a user may read the logs of pods.
    { name: 'nestor:log-searcher', user: undefined, rules: [rule(read, 'logs.nestor.dev', 'entries histogram')] },
    {
      name: 'nestor:log-service',
      namespace: 'kube-system',
      user: users.logs,
      rules: [readAuthentication, ...announce('nestor-logs')],
    },
  ],
  settings,
  async create(values, dependencies) {
    const { startLogs } = await import('./index.js');
    return startLogs(values, dependencies);
  },
});
