import { rbac } from '#api';
import { type Component, connect, users } from '#process';
import { settings } from './src/settings';

const { announce, rule } = rbac;

export const component: Component<typeof settings> = {
  name: 'dns',
  description: 'cluster DNS: resolves the names of Services and pods',
  actsAs: [users.dns],
  roles: [
    {
      name: 'nestor:dns',
      user: users.dns,
      rules: [
        rule('list watch', 'core', 'namespaces nodes services'),
        rule('list watch', 'discovery.k8s.io', 'endpointslices'),
      ],
    },
    { name: 'nestor:dns', namespace: 'kube-system', user: users.dns, rules: announce('kube-dns') },
  ],
  settings,
  async create(values, dependencies, context) {
    const { createDns, dnsConfig, publishDns } = await import('./index.js');
    const config = { ...dnsConfig(values), succession: context.succession };
    const dns = context.add(await createDns(config, dependencies.as(users.dns, 'dns')));
    context.logger.info({ addresses: dns.addresses }, 'serving names');
    return publishDns(dns, values, dependencies, context);
  },
  async start(process) {
    process.add(await this.create(process.settings, await connect(process), process));
  },
};
