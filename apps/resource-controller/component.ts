import { startController } from '#controller';
import { electedComponent, users } from '#process';
import { type ResourceControllerConfig } from './src/config';

export const component = electedComponent({
  name: 'resource-controller',
  description: 'small controllers: namespaces, garbage collection, service accounts, disruption budgets, quotas',
  runsIn: ['cluster', 'federation'],
  actsAs: [
    users.controller('resource-controller'),
    users.controller('namespace-controller'),
    users.controller('generic-garbage-collector'),
    users.controller('pod-garbage-collector'),
    users.controller('service-account-controller'),
    users.controller('root-ca-cert-publisher'),
    users.controller('clusterrole-aggregation-controller'),
    users.controller('disruption-controller'),
    users.controller('resourcequota-controller'),
    users.controller('pvc-protection-controller'),
    users.controller('pv-protection-controller'),
    users.controller('volumeattributesclass-protection-controller'),
    users.controller('bootstrap-signer'),
    users.controller('token-cleaner'),
  ],
  readsAs: users.informers,
  keys: { SERVICE_ACCOUNT_KEY_FILE: 'service-account.key' },
  settings: {
    TLS_CA_FILE: {
      kind: 'file',
      isWiring: true,
      help: 'CA certificate of the cluster, also published in the ConfigMaps kube-root-ca.crt',
    },
    SERVICE_ACCOUNT_KEY_FILE: {
      kind: 'file',
      isWiring: true,
      optional: true,
      absent: 'these Secrets stay empty',
      help: 'private key that signs the tokens of service-account-token Secrets',
    },
    DISABLED_CONTROLLERS: {
      kind: 'list',
      optional: true,
      absent: 'all run',
      help: 'controllers to leave out: disruption-controller, pod-garbage-collector',
    },
    TERMINATED_POD_THRESHOLD: {
      kind: 'integer',
      default: '12500',
      help: 'number of finished pods to keep; the oldest beyond it are deleted',
    },
  },
  async create(settings, dependencies) {
    const { ResourceControllerModule } = await import('./index.js');
    const module = ResourceControllerModule.without(settings.DISABLED_CONTROLLERS ?? []);
    const { clientAs, recorderAs } = dependencies;
    const { TLS_CA_FILE: rootCa, SERVICE_ACCOUNT_KEY_FILE: keyPem } = settings;
    const { TERMINATED_POD_THRESHOLD: terminatedPodThreshold } = settings;
    const tokens =
      keyPem === undefined ? {} : { tokens: { client: dependencies.managerClient('tokens-controller'), keyPem } };
    const config: ResourceControllerConfig = { clientAs, recorderAs, rootCa, terminatedPodThreshold, ...tokens };
    const own = dependencies.forController('resource-controller');
    return startController({ name: 'resource-controller', module, dependencies: own, config });
  },
});
