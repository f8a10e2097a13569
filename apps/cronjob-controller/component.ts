import { startController } from '#controller';
import { electedComponent, users } from '#process';

export const component = electedComponent({
  name: 'cronjob-controller',
  description: 'creates Jobs at the times that CronJobs have',
  actsAs: [users.controller('cronjob-controller')],
  settings: {},
  async create(_settings, dependencies) {
    const { CronJobControllerModule: module } = await import('./index.js');
    const own = dependencies.forController('cronjob-controller');
    return startController({ name: 'cronjob-controller', module, dependencies: own });
  },
});
