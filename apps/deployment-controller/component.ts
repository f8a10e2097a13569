import { startController } from '#controller';
import { electedComponent, users } from '#process';

export const component = electedComponent({
  name: 'deployment-controller',
  description: 'rolls Deployments out',
  actsAs: [users.controller('deployment-controller')],
  settings: {},
  async create(_settings, dependencies) {
    const { DeploymentControllerModule: module } = await import('./index.js');
    const own = dependencies.forController('deployment-controller');
    return startController({ name: 'deployment-controller', module, dependencies: own });
  },
});
