import { startController } from '#controller';
import { electedComponent, users } from '#process';

export const component = electedComponent({
  name: 'replicaset-controller',
  description: 'keeps the number of pods that ReplicaSets and ReplicationControllers ask for',
  actsAs: [users.controller('replicaset-controller'), users.controller('replication-controller')],
  readsAs: users.informers,
  settings: {},
  async create(_settings, dependencies) {
    const { ReplicaSetControllerModule: module } = await import('./index.js');
    const config = { clientAs: dependencies.clientAs };
    const own = dependencies.forController('replicaset-controller');
    return startController({ name: 'replicaset-controller', module, dependencies: own, config });
  },
});
