import { existsSync } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { makePrivateDirectory, writeFileAtomically } from '#host';
import { formatAddress, nthAddress, parseBlock } from '#network';
import { bridgeName } from '#runtime';
import { type AgentSettings } from '../settings';
import { forwarderUrl } from './api-forwarder';

const cniFile = '/etc/cni/net.d/10-nestor.conflist';
const systemdResolvConf = '/run/systemd/resolve/resolv.conf';

/** The files that configure upstream's kubelet, and the network of its container runtime, for this cluster. */
export class KubeletFiles {
  private readonly directory: string;
  /** For `EnvironmentFile` of the kubelet's unit. It is written last. */
  readonly flags: string;

  constructor(dataDir: string) {
    this.directory = resolve(dataDir, 'identity/kubelet');
    this.flags = this.path('flags.env');
  }

  async writeCa(caPem: string): Promise<void> {
    await makePrivateDirectory(this.directory);
    await writeFileAtomically(this.path('ca.crt'), caPem);
  }

  async writeConfiguration(settings: AgentSettings, nodeName: string, nodeIp: string): Promise<void> {
    // The node agent renews the client certificate, and the kubelet reloads the file.
    const [ca, client] = ['ca.crt', '../client.pem'].map((name) => this.path(name));
    const name = 'nestor';
    await writeJson(this.path('kubeconfig'), {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name, cluster: { server: forwarderUrl.origin, 'certificate-authority': ca } }],
      users: [{ name, user: { 'client-certificate': client, 'client-key': client } }],
      contexts: [{ name, context: { cluster: name, user: name } }],
      'current-context': name,
    });
    await writeJson(this.path('config.json'), {
      apiVersion: 'kubelet.config.k8s.io/v1beta1',
      kind: 'KubeletConfiguration',
      authentication: { anonymous: { enabled: false }, webhook: { enabled: true }, x509: { clientCAFile: ca } },
      authorization: { mode: 'Webhook' },
      port: settings.LISTEN_ADDRESS.port,
      serverTLSBootstrap: true,
      clusterDNS: settings.CLUSTER_DNS === undefined ? [] : [settings.CLUSTER_DNS],
      clusterDomain: settings.CLUSTER_DOMAIN,
      // Pods cannot reach the stub of systemd-resolved on the host's loopback address.
      ...(existsSync(systemdResolvConf) ? { resolvConf: systemdResolvConf } : {}),
    });
    const files = `--config=${this.path('config.json')} --kubeconfig=${this.path('kubeconfig')}`;
    const flags = `${files} --cert-dir=${this.path('pki')} --hostname-override=${nodeName} --node-ip=${nodeIp}`;
    await writeFileAtomically(this.flags, `KUBELET_FLAGS="${flags}"\n`);
  }

  /** Connects pods to the bridge as the native runtime does: with an address of the podCIDR, and the prefix of the cluster's range. */
  async writeNetwork(settings: AgentSettings, podCidr: string, mtu: number | undefined): Promise<void> {
    const [subnet] = settings.CLUSTER_CIDR;
    const gateway = nthAddress(subnet, 1);
    const rangeStart = nthAddress(podCidr, 2);
    const rangeEnd = formatAddress({ family: 'IPv4', value: parseBlock(podCidr)!.last - 1n });
    const ipam = {
      type: 'host-local',
      ranges: [[{ subnet, rangeStart, rangeEnd, gateway }]],
      routes: [{ dst: '0.0.0.0/0', gw: gateway }],
      // A reboot ends all pods, so it must also release their addresses.
      dataDir: '/run/cni/networks',
    };
    const plugins = [
      { type: 'bridge', bridge: bridgeName({ cluster: settings.CLUSTER_NAME }), hairpinMode: true, mtu, ipam },
      { type: 'portmap', capabilities: { portMappings: true } },
    ];
    await mkdir(dirname(cniFile), { recursive: true });
    await writeJson(cniFile, { cniVersion: '1.0.0', name: 'nestor', plugins });
  }

  /** Whether the data directory belongs to a worker with a kubelet. */
  exist(): boolean {
    return existsSync(this.flags);
  }

  /** Removes the only file outside of the data directory. */
  async removeNetwork(): Promise<void> {
    if (this.exist()) await rm(cniFile, { force: true });
  }

  private path(name: string): string {
    return resolve(this.directory, name);
  }
}

function writeJson(file: string, content: object): Promise<void> {
  return writeFileAtomically(file, `${JSON.stringify(content, undefined, 2)}\n`);
}
