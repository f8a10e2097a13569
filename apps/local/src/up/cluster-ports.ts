import { existsSync } from 'node:fs';
import { type DataDirectory, defaultName, nameOf, type PortProbe, probePort, type Refusal } from '#cluster';
import { readPrivateFile, writeFileAtomically } from '#host';
import { UserError } from '#machinery';
import { type ClusterConfig } from '../../../composition';

/** The ports that a cluster opens on this machine, with their keys in `cluster.yaml`. */
const ports = {
  api: { key: 'port', usual: 6443, of: 'the API server', setting: '--port' },
  http: { key: 'components.ingress.HTTP_PORT', usual: 80, of: 'the ingress', setting: '--ingress-http-port' },
  https: { key: 'components.ingress.HTTPS_PORT', usual: 443, of: 'the ingress', setting: '--ingress-https-port' },
  // As in kind's guide. On macOS, AirPlay has the port 5000 of other registries.
  registry: { key: 'registryPort', usual: 5001, of: 'the registry', setting: '--registry-port' },
  dashboard: {
    key: 'components.dashboard.LISTEN_ADDRESS',
    usual: 8443,
    of: 'the dashboard',
    setting: 'components.dashboard.LISTEN_ADDRESS in cluster.yaml',
  },
} as const;

type PortName = keyof typeof ports;
type Ports = { [Name in PortName]?: number | undefined };

/**
 * Chooses the ports that the user has left open: the one of the last start, else the usual one, else any free port. A port that the user
 * has set is never replaced, so that the start fails if it is in use.
 */
export class ClusterPorts {
  /** Has a line for each port that is not the one that the user expects. */
  readonly notes: string[] = [];

  constructor(
    private readonly directory: DataDirectory,
    private readonly config: ClusterConfig,
    private readonly probe: PortProbe = probePort,
  ) {}

  /**
   * The configuration with the ports of the API server, the ingress and the registry. 0 stands for any free port.
   * @throws UserError if a new cluster cannot have a port that the user has set, so that none is created
   */
  async configure(): Promise<ClusterConfig> {
    const { config } = this;
    const chosen: Record<string, number> = {};
    const { ingress, registry } = config.options;
    const names: PortName[] = ingress ? ['api', 'http', 'https'] : ['api'];
    if (registry) names.push('registry');
    for (const name of names) {
      if (!this.isFixed(name)) chosen[ports[name].key] = await this.choose(name);
      else if (!existsSync(this.directory.clusterFile)) await this.check(name);
    }
    return config.with(chosen, 'the choice of free ports');
  }

  /** 0 stands for any free port. */
  async choose(name: PortName): Promise<number> {
    const { key, usual, of, setting } = ports[name];
    const last = (await this.read())[name];
    const isAnyAsked = this.config.values.has(key);
    // Named clusters leave 6443 to the default cluster.
    const isNamed = name === 'api' && (nameOf(this.directory) ?? defaultName) !== defaultName;
    const wanted = isAnyAsked && last === usual ? 0 : (last ?? (isAnyAsked || isNamed ? 0 : usual));
    const refusal = wanted === 0 ? undefined : await this.probe(wanted);
    if (refusal === undefined) return wanted;
    this.notes.push(`${describe(refusal, wanted)}, so ${of} has another one; choose one with ${setting}`);
    return 0;
  }

  /** Records the ports that are open now, for the next start. */
  async remember(open: Ports): Promise<void> {
    const before = await this.read();
    const after = { ...before };
    for (const name of Object.keys(ports) as PortName[]) {
      after[name] = this.isFixed(name) ? undefined : (open[name] ?? before[name]);
    }
    const text = JSON.stringify(after);
    if (text !== JSON.stringify(before)) await writeFileAtomically(this.directory.portsFile, `${text}\n`);
  }

  private async check(name: PortName): Promise<void> {
    const { key, setting } = ports[name];
    // On a single address, the ingress can share its port with another program.
    if (name.startsWith('http') && this.config.values.has('components.ingress.LISTEN_HOST')) return;
    const port = Number(this.config.values.get(key)?.text);
    const refusal = await this.probe(port);
    if (refusal === undefined) return;
    const choice = refusal === 'EACCES' ? 'one above 1023' : 'one';
    throw new UserError(
      `${describe(refusal, port)}; choose ${choice} with ${setting}, or any free port with ${setting} 0`,
    );
  }

  private isFixed(name: PortName): boolean {
    return (this.config.values.get(ports[name].key)?.text ?? '0') !== '0';
  }

  private async read(): Promise<Ports> {
    const text = (await readPrivateFile(this.directory.portsFile)) ?? '';
    // What cannot be read of a damaged file is chosen again.
    return Object.fromEntries([...text.matchAll(/"(\w+)":(\d+)/g)].map(([, name = '', port]) => [name, Number(port)]));
  }
}

function describe(refusal: Refusal, port: number): string {
  return refusal === 'EACCES' ? `no permission to listen on port ${port}` : `port ${port} is in use by another program`;
}
