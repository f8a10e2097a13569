import { rbac } from '#api';
import { startController } from '#controller';
import { electedComponent, SettingsError, users } from '#process';
import { type ServiceControllerConfig } from './src/config';

export const component = electedComponent({
  name: 'service-controller',
  description: 'publishes the endpoints of Services and the addresses of load balancers',
  actsAs: [
    users.controller('service-controller'),
    users.controller('endpointslice-controller'),
    users.controller('endpointslicemirroring-controller'),
    users.controller('endpoint-controller'),
  ],
  readsAs: users.informers,
  roles: [
    {
      name: 'nestor:team-policies',
      user: users.controller('service-controller'),
      rules: [rbac.rule('create update delete', 'networking.k8s.io', 'networkpolicies')],
    },
  ],
  settings: {
    MAX_ENDPOINTS_PER_SLICE: {
      kind: 'integer',
      default: '100',
      help: 'maximum number of endpoints in one EndpointSlice',
    },
    LOAD_BALANCER_ADDRESSES: {
      kind: 'choice',
      choices: ['nodes', 'none'],
      default: 'nodes',
      help: 'addresses of Services of type LoadBalancer: those of the nodes, or none if another controller assigns them',
    },
    LOAD_BALANCER_LOCALHOST_FROM: {
      kind: 'integer',
      optional: true,
      isWiring: true,
      absent: 'the addresses of the nodes',
      help: 'lowest port that a node without root can open; load balancers are then on localhost',
    },
    LOAD_BALANCER_POOL: {
      kind: 'list',
      optional: true,
      absent: 'the addresses of the nodes',
      help: 'addresses for Services of type LoadBalancer, which nodes announce in their network: 192.0.2.200-192.0.2.220, 192.0.2.64/27, fd00::/120',
    },
  },
  async create(settings, dependencies) {
    const { MAX_ENDPOINTS_PER_SLICE: maxEndpointsPerSlice, LOAD_BALANCER_POOL: pool } = settings;
    if (pool !== undefined && settings.LOAD_BALANCER_ADDRESSES === 'none') {
      throw new SettingsError([
        'LOAD_BALANCER_POOL has no effect with LOAD_BALANCER_ADDRESSES=none, which leaves all addresses to other controllers: remove one of them.',
      ]);
    }
    const { AddressPool, ServiceControllerModule: module } = await import('./index.js');
    const config: ServiceControllerConfig = {
      clientAs: dependencies.clientAs,
      maxEndpointsPerSlice,
      assignsNodeAddresses: settings.LOAD_BALANCER_ADDRESSES === 'nodes',
      lowestLocalhostPort: settings.LOAD_BALANCER_LOCALHOST_FROM,
      ...(pool === undefined ? {} : { addressPool: parsed(() => AddressPool.parse(pool)) }),
    };
    const own = dependencies.forController('service-controller');
    return startController({ name: 'service-controller', module, dependencies: own, config });
  },
});

function parsed<T>(parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw error instanceof RangeError ? new SettingsError([`LOAD_BALANCER_POOL: ${error.message}.`]) : error;
  }
}
