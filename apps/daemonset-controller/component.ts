import { startController } from '#controller';
import { electedComponent, users } from '#process';

export const component = electedComponent({
  name: 'daemonset-controller',
  description: 'runs the pods of DaemonSets, one on each eligible node',
  actsAs: [users.controller('daemon-set-controller')],
  settings: {},
  async create(_settings, dependencies) {
    const { DaemonSetControllerModule: module } = await import('./index.js');
    const own = dependencies.forController('daemon-set-controller');
    return startController({ name: 'daemonset-controller', module, dependencies: own });
  },
});
