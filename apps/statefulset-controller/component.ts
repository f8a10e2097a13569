import { startController } from '#controller';
import { electedComponent, users } from '#process';

export const component = electedComponent({
  name: 'statefulset-controller',
  description: 'runs the pods of StatefulSets',
  actsAs: [users.controller('statefulset-controller')],
  settings: {},
  async create(_settings, dependencies) {
    const { StatefulSetControllerModule: module } = await import('./index.js');
    const own = dependencies.forController('statefulset-controller');
    return startController({ name: 'statefulset-controller', module, dependencies: own });
  },
});
