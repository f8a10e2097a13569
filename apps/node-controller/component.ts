import { rbac } from '#api';
import { startController } from '#controller';
import { busSettings, electedComponent, users } from '#process';
import { type NodeControllerConfig } from './src/config';

const { read, rule } = rbac;

export const component = electedComponent({
  name: 'node-controller',
  description: 'looks after nodes: pod networks, silence, eviction',
  runsIn: ['cluster', 'federation'],
  actsAs: [
    users.controller('node-controller'),
    users.controller('certificate-controller'),
    users.controller('kubelet-serving-approver'),
  ],
  readsAs: users.informers,
  keys: { SIGNING_KEY_FILE: 'ca.key' },
  roles: [
    {
      name: 'nestor:kubelet-serving-approver',
      user: users.controller('kubelet-serving-approver'),
      rules: [
        rule(read, 'certificates.k8s.io', 'certificatesigningrequests'),
        rule('update', 'certificates.k8s.io', 'certificatesigningrequests/approval'),
        rule('approve', 'certificates.k8s.io', 'signers', 'kubernetes.io/kubelet-serving'),
      ],
    },
  ],
  settings: {
    TLS_CA_FILE: busSettings.TLS_CA_FILE,
    CLUSTER_CIDR: {
      kind: 'cidrs',
      default: '10.244.0.0/16',
      help: 'address range of all pods, divided among the nodes',
    },
    SIGNING_KEY_FILE: {
      kind: 'file',
      isWiring: true,
      optional: true,
      absent: 'no certificates are signed',
      help: 'private key of the CA in TLS_CA_FILE, to sign certificates of nodes and clients',
    },
    NODE_CIDR_MASK_SIZE: { kind: 'integer', default: '24', help: "prefix length of each node's address range" },
    NODE_CIDR_MASK_SIZE_IPV6: { kind: 'integer', default: '64', help: "prefix length of each node's IPv6 range" },
    CLUSTER_SIGNING_DURATION: {
      kind: 'duration',
      default: '8760h',
      help: 'maximum lifetime of the certificates that it signs',
    },
    APPROVE_SERVING_CERTIFICATES: {
      kind: 'bool',
      default: 'true',
      help: "whether a node's requests for a serving certificate with its own name and addresses are approved",
    },
    NODE_MONITOR_GRACE_PERIOD: {
      kind: 'duration',
      default: '50s',
      help: 'how long a node may send no heartbeat before it is marked unreachable; less if its Lease lasts under 40 s',
    },
  },
  async create(settings, dependencies) {
    const { NodeControllerModule: module } = await import('./index.js');
    const { SIGNING_KEY_FILE: keyPem, TLS_CA_FILE: certificatePem } = settings;
    const canSign = keyPem !== undefined && certificatePem !== undefined;
    const config: NodeControllerConfig = {
      bus: dependencies.bus,
      clientAs: dependencies.clientAs,
      clusterCidrs: settings.CLUSTER_CIDR,
      nodeCidrMaskSizes: [settings.NODE_CIDR_MASK_SIZE, settings.NODE_CIDR_MASK_SIZE_IPV6],
      signingDurationMs: settings.CLUSTER_SIGNING_DURATION,
      approvesServingCertificates: settings.APPROVE_SERVING_CERTIFICATES,
      gracePeriodMs: settings.NODE_MONITOR_GRACE_PERIOD,
      ...(canSign ? { signingCa: { keyPem, certificatePem } } : {}),
    };
    const own = dependencies.forController('node-controller');
    return startController({ name: 'node-controller', module, dependencies: own, config });
  },
});
