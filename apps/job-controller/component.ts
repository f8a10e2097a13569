import { startController } from '#controller';
import { electedComponent, users } from '#process';

export const component = electedComponent({
  name: 'job-controller',
  description: 'runs the pods of Jobs to completion, and deletes finished Jobs',
  actsAs: [users.controller('job-controller'), users.controller('ttl-after-finished-controller')],
  readsAs: users.informers,
  settings: {},
  async create(_settings, dependencies) {
    const { JobControllerModule: module } = await import('./index.js');
    const config = { clientAs: dependencies.clientAs };
    const own = dependencies.forController('job-controller');
    return startController({ name: 'job-controller', module, dependencies: own, config });
  },
});
