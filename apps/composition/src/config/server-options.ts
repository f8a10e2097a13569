import { type SettingsTable } from '#process';
import { backupOptions } from './backup-options';

/** The keys of `cluster.yaml` that only servers use. */
export const serverOptions = {
  tlsSan: {
    kind: 'list',
    optional: true,
    help: 'nestor server: additional DNS names and IP addresses in the certificate of the API',
  },
  publicAddresses: {
    kind: 'list',
    optional: true,
    help: 'nestor server: the public address of each server that has a private one, such as `10.0.0.11=203.0.113.11`',
  },
  dashboardDomain: {
    kind: 'string',
    optional: true,
    help: 'nestor server: the domain at which the ingress serves the dashboard; needs `acmeEmail`',
  },
  acmeEmail: {
    kind: 'string',
    optional: true,
    help: "nestor server: contact address for ACME; setting it orders missing TLS certificates, and accepts the CA's terms of service",
  },
  acmeDirectory: {
    kind: 'string',
    optional: true,
    absent: "Let's Encrypt",
    help: 'nestor server: URL of the ACME directory',
  },
  acmeCaFile: {
    kind: 'path',
    optional: true,
    absent: 'public CAs',
    help: "nestor server: CA of the ACME server's own certificate",
  },
  acmeDomains: {
    kind: 'list',
    optional: true,
    absent: 'no limits',
    help: 'nestor server: the only domains for which namespaces get certificates, such as `shop=example.com` or `shop=*.example.com`',
  },
  acmeSelfCheck: {
    kind: 'bool',
    default: 'true',
    help: 'nestor server: check that a host leads to the cluster before ordering its certificate',
  },
  alertUrlFile: {
    kind: 'path',
    optional: true,
    help: "nestor server: file with the URL for alerts, either Alertmanager's /api/v2/alerts or a webhook in Slack's format",
  },
  heartbeatUrlFile: {
    kind: 'path',
    optional: true,
    help: 'nestor server: file with a URL that one server requests after each check for alerts',
  },
  alertIntervalSeconds: {
    kind: 'integer',
    bounds: [1, 3600],
    default: '60',
    help: 'nestor server: pause between two checks for alerts',
  },
  ...backupOptions,
  virtualAddress: {
    kind: 'ip',
    optional: true,
    help: "nestor server: an unused address in the servers' network, at which a healthy server offers the API and the ingress",
  },
  virtualAddressLeaseDuration: {
    kind: 'duration',
    default: '3s',
    help: "nestor server: how long the other servers wait after the holder's last renewal before one takes the virtual address",
  },
  virtualAddressRenewDeadline: {
    kind: 'duration',
    default: '2s',
    help: 'nestor server: after this long without a renewal, the holder keeps the virtual address only while no other machine has it',
  },
  virtualAddressRetryPeriod: {
    kind: 'duration',
    default: '400ms',
    help: 'nestor server: time between attempts to acquire or renew the Lease of the virtual address',
  },
  firewall: {
    kind: 'bool',
    optional: true,
    help: 'nestor server: leave only SSH, the API, the ingress, WireGuard, load balancers and host ports public',
  },
  firewallOpen: { kind: 'list', optional: true, help: 'nestor server: more public ports: 30080, 5353/udp, 8000-8010' },
  trustedNetworks: {
    kind: 'networks',
    optional: true,
    help: 'nestor server: addresses and networks that may reach all ports, DNS and pods, such as machines that will join',
  },
  overlay: {
    kind: 'choice',
    choices: ['vxlan', 'wireguard', 'host-gw', 'none'],
    optional: true,
    absent: 'OVERLAY, by default vxlan',
    help: "nestor server: transport between the pods of different machines, in place of the node agent's OVERLAY; wireguard encrypts",
  },
  replicatedVolumes: {
    kind: 'string',
    optional: true,
    help: "nestor server: each server's pool for the StorageClass replicated: the size of a file, such as 200Gi, or a directory on btrfs",
  },
  volumeRebuildRate: {
    kind: 'integer',
    bounds: [1, 100_000],
    default: '50',
    help: 'nestor server: limit for the full copies of replicated volumes that a server sends, in MiB/s',
  },
  deletedVolumeRetention: {
    kind: 'duration',
    default: '24h',
    help: 'nestor server: how long the data of a deleted claim stays for nestor volume undelete; 0 deletes it at once',
  },
  separateProcesses: {
    kind: 'bool',
    default: 'false',
    help: 'nestor server: a single server, too, runs store, gateway and controllers as three processes, which use more cores and memory',
  },
  storeReserve: {
    kind: 'integer',
    bounds: [8, 2 ** 20],
    default: '256',
    help: 'nestor server: space that is kept for writes of the store on a full disk, in MiB; at most 5 % of the disk',
  },
} as const satisfies SettingsTable;
