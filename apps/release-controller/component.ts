import { rbac } from '#api';
import { releaseControllerName as name, releases } from '#compose/releases';
import { startController } from '#controller';
import { electedComponent, users } from '#process';
import type { ReleaseControllerConfig } from './src/config';

const user = users.controller(name);

export const component = electedComponent({
  name,
  description: 'carries out the releases of Compose projects',
  runsIn: ['servers'],
  actsAs: [user],
  readsAs: users.informers,
  // It writes a project's objects with the rights of each release's author.
  roles: [
    {
      name: 'nestor:release-controller',
      user,
      rules: [
        rbac.rule('delete get list', releases.group, releases.plural),
        rbac.rule('patch', releases.group, `${releases.plural}/status`),
      ],
    },
  ],
  settings: {
    STORE_RECOVERED_AT: {
      kind: 'string',
      isWiring: true,
      optional: true,
      absent: 'the cluster has not been recovered',
      help: 'time of the last recovery or restore; earlier releases are not continued; nestor server sets it',
    },
  },
  async create(settings, dependencies) {
    const { ReleaseControllerModule: module } = await import('./index.js');
    const config: ReleaseControllerConfig = {
      clientForAuthorOf: (release) => dependencies.clientForAuthorOf(user, release),
      recoveredAt: settings.STORE_RECOVERED_AT,
    };
    return startController({ name, module, dependencies: dependencies.forController(name), config });
  },
});
