import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import http from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type Node } from '#api';
import { type LocalImage } from '#images';
import { issueCertificate, nodeRequest } from '#pki';
import { ServersLab, START_MS } from '../../server/servers-lab';
import { eventually } from '../../tools/eventually';
import { Kubelet } from './kubelet';

/** The names of the two nodes and of their machines. The pods of a node are in the namespace of that name. */
export const NODES = { nestor: 'host1', kubelet: 'host2' } as const;

/** A server with Nestor's node agent, and a second machine whose kubelet uses the same API. */
export class DifferentialLab {
  readonly kubelet: Kubelet;
  /** `kubectl proxy` listens here. */
  readonly socket: string;

  constructor(readonly machines: ServersLab) {
    this.kubelet = new Kubelet(machines.machine(NODES.kubelet));
    this.socket = join(machines.directory, 'api.sock');
  }

  async start(images: readonly LocalImage[]): Promise<void> {
    const { machines, kubelet } = this;
    await Promise.all([machines.init(NODES.nestor, '--runtime native'), kubelet.startContainerd()]);
    await this.startKubelet();
    await machines.start(NODES.nestor, `exec kubectl proxy --unix-socket ${this.socket}`).printed(/Starting to serve/);
    for (const image of images) await this.sh(`nestor image load ${await kubelet.load(image)}`);
    await eventually(async () => {
      const { spec } = await this.get<Node>(`node ${NODES.kubelet}`);
      expect(spec?.podCIDR).toBeDefined();
      kubelet.useBridge(spec!.podCIDR!);
    }, 60_000).catch((cause: unknown) => {
      throw new Error(`the kubelet has not registered:\n${kubelet.log('kubelet').slice(-3000)}`, { cause });
    });
    for (const node of Object.values(NODES)) await this.sh(`kubectl create namespace ${node}`);
    await this.sh(`kubectl wait node --all --for condition=Ready --timeout ${START_MS}ms`);
  }

  /** Runs a shell command on the server. */
  sh(command: string): Promise<string> {
    return this.machines.sh(NODES.nestor, command);
  }

  async get<T>(args: string): Promise<T> {
    return JSON.parse(await this.sh(`kubectl get ${args} -o json`)) as T;
  }

  /** The body of the response to a GET below /api/v1, whatever its status. Much cheaper than kubectl. */
  async read(path: string): Promise<string> {
    const request = http.get({ socketPath: this.socket, path: `/api/v1/${path}`, agent: false });
    const [response] = (await once(request, 'response')) as [http.IncomingMessage];
    return text(response);
  }

  async create(namespace: string, items: readonly object[]): Promise<void> {
    const file = this.kubelet.write(`${namespace}.json`, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
    await this.sh(`kubectl create --validate=false -n ${namespace} -f ${file}`);
  }

  async destroy(): Promise<void> {
    await this.kubelet.destroy().finally(() => this.machines.destroy());
  }

  private async startKubelet(): Promise<void> {
    const { machines, kubelet } = this;
    const pki = (name: string): string => machines.path(NODES.nestor, 'server/pki/authority', name);
    const ca = { certificatePem: readFileSync(pki('ca.crt'), 'utf8'), keyPem: readFileSync(pki('ca.key'), 'utf8') };
    const address = ServersLab.ipOf(NODES.kubelet);
    const { certificatePem, keyPem } = await issueCertificate(ca, nodeRequest(NODES.kubelet, [address]), Date.now());
    const pair = kubelet.write('node.pem', `${certificatePem}\n${keyPem}`);
    const cluster = { server: `https://${ServersLab.ipOf(NODES.nestor)}:6443`, 'certificate-authority': pki('ca.crt') };
    const kubeconfig = {
      clusters: [{ name: 'lab', cluster }],
      users: [{ name: 'lab', user: { 'client-certificate': pair, 'client-key': pair } }],
      contexts: [{ name: 'lab', context: { cluster: 'lab', user: 'lab' } }],
      'current-context': 'lab',
    };
    const config = {
      authentication: { x509: { clientCAFile: pki('ca.crt') } },
      tlsCertFile: pair,
      tlsPrivateKeyFile: pair,
      clusterDNS: ['10.96.0.10'],
      clusterDomain: 'cluster.local',
    };
    const file = kubelet.write('kubeconfig', JSON.stringify(kubeconfig));
    await kubelet.start(config, '--kubeconfig', file, '--node-ip', address);
  }
}
