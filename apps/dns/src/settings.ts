import { busSettings, extensionServerSettings, type SettingsTable, wiring } from '#process';

/** Settings from the environment. */
export const settings = {
  ...busSettings,
  CLUSTER_DOMAIN: { kind: 'string', default: 'cluster.local', help: 'DNS zone of Services and pods' },
  CLUSTER_DNS: {
    kind: 'ip',
    optional: true,
    absent: 'no Service is created',
    help: 'cluster IP of the Service kube-system/kube-dns, which gets this server as an endpoint',
  },
  DNS_TTL: { kind: 'integer', default: '5', help: "TTL of the zone's records, in seconds" },
  DNS_HOST_ADDRESS: {
    kind: 'ip',
    optional: true,
    absent: 'in `nestor up`, an address of the machine',
    help: 'address of host.docker.internal and host.containers.internal',
  },
  DNS_UPSTREAMS: {
    kind: 'addresses',
    optional: true,
    absent: 'those of /etc/resolv.conf',
    help: 'name servers for all other names',
  },
  ...wiring({
    LISTEN_ADDRESS: { kind: 'addresses', default: '0.0.0.0:53', help: 'addresses to serve on, over UDP and TCP' },
    ADVERTISE_ADDRESS: {
      kind: 'ip',
      optional: true,
      absent: "listen address, or the machine's first address",
      help: 'address on which pods reach this server',
    },
    DNS_CLIENTS: { kind: 'networks', optional: true, absent: 'all', help: 'sources besides nodes that get responses' },
    REPLICA: extensionServerSettings.REPLICA,
  }),
} as const satisfies SettingsTable;
