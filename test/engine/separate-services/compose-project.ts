import { execFile, execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { parse } from 'yaml';
import { freePorts } from '../../tools/free-ports';
import { kubectlPath } from '../../tools/kubernetes-clients';
import { composeReference } from '../../tools/requirements';

const run = promisify(execFile);
const root = join(__dirname, '../../..');
const MAX_OUTPUT = 64 << 20;

export type StoreVariant = 'nestor' | 'etcd';

/** The state of a service's container. */
export interface ContainerState {
  readonly pid: number;
  readonly restarts: number;
  /** `healthy`, `unhealthy` or `starting`. Absent for containers without a health check. */
  readonly health?: string;
  readonly isRunning: boolean;
}

/** Runs `docker-compose.yml` with separate addresses, ports and directories, so that other clusters can run on the machine. */
export class ComposeProject {
  readonly id = randomBytes(4).toString('hex');
  readonly name = `nestor-test-${this.id}`;
  readonly directory = mkdtempSync(join(tmpdir(), 'nestor-compose-'));
  readonly podDirectory = join(this.directory, 'pods');
  private env: NodeJS.ProcessEnv = process.env;

  constructor(private readonly variant: StoreVariant = 'nestor') {}

  /** Builds the base images and Nestor's image. Takes minutes the first time. */
  async build(): Promise<void> {
    const [api, nats] = await freePorts(2);
    const given = process.env['NODE_IMAGE'] !== undefined && process.env['NATS_IMAGE'] !== undefined;
    const bases = given ? {} : await baseImages();
    this.env = {
      ...process.env,
      ...bases,
      NESTOR_BUILD_NETWORK: 'host',
      NESTOR_IMAGE: 'nestor:test',
      NESTOR_HOME: join(this.directory, 'identities'),
      NESTOR_POD_DIR: this.podDirectory,
      NESTOR_CLUSTER_NAME: this.id,
      NESTOR_API_PORT: String(api),
      NESTOR_NATS_PORT: String(nats),
      NESTOR_POD_CIDR: '10.61.0.0/16',
      NESTOR_SERVICE_CIDR: '10.62.0.0/16',
      NESTOR_DNS_IP: '10.62.0.10',
    };
    if (this.variant === 'etcd') {
      this.env['COMPOSE_FILE'] = 'docker-compose.yml:docker-compose.etcd.yml';
      this.env['ETCD_IMAGE'] ??= await this.buildEtcdImage();
    }
    // Share mounts with the Docker engine. On machines with systemd all mounts are shared already.
    mkdirSync(this.podDirectory);
    await run('mount', ['--bind', this.podDirectory, this.podDirectory]);
    await run('mount', ['--make-shared', this.podDirectory]);
    await this.compose('build', 'pki');
  }

  /** Builds an image with this machine's etcd and etcdctl. Resolves with its name. */
  private async buildEtcdImage(): Promise<string> {
    const image = 'nestor-base/etcd:test';
    const context = join(this.directory, 'etcd-image');
    mkdirSync(context);
    const { stdout } = await run('which', ['etcd', 'etcdctl']);
    await run('cp', [...words(stdout), context]);
    this.write('etcd-image/Dockerfile', `FROM ${this.env['NODE_IMAGE']}\nCOPY etcd etcdctl /usr/local/bin/\n`);
    await run('docker', ['build', '--quiet', '--tag', image, context]);
    return image;
  }

  get kubeconfig(): string {
    return join(this.directory, 'identities/admin/kubeconfig');
  }

  /** Writes a file to the project's temporary directory. */
  write(name: string, text: string): void {
    writeFileSync(join(this.directory, name), text);
  }

  /** Runs Docker Compose. Resolves with its output; rejects if it fails. */
  async compose(...args: string[]): Promise<string> {
    const options = { cwd: root, env: this.env, maxBuffer: MAX_OUTPUT };
    const { stdout } = await run(composeReference(), ['--project-name', this.name, ...args], options);
    return stdout;
  }

  /** Starts services that run only on request; each has a profile of its name. Resolves with the ingress's port for HTTP. */
  async startOnRequest(...services: string[]): Promise<number> {
    const [http = 0, https = 0] = await freePorts(2);
    this.env = { ...this.env, NESTOR_HTTP_PORT: String(http), NESTOR_HTTPS_PORT: String(https) };
    await this.compose(...profiles(services), 'up', '--detach', '--no-build', ...services);
    return http;
  }

  async removeRequested(...services: string[]): Promise<void> {
    await this.compose(...profiles(services), 'rm', '--stop', '--force', ...services);
  }

  async kubectl(...args: string[]): Promise<string> {
    const env = { ...process.env, KUBECONFIG: this.kubeconfig, HOME: this.directory };
    const { stdout } = await run(await kubectlPath('v36'), args, { env, maxBuffer: MAX_OUTPUT });
    return stdout;
  }

  /** Resolves with the standard output, also if the command has found problems. */
  async nestor(...args: string[]): Promise<string> {
    const argv = [join(root, 'bin/nestor'), ...args, '--kubeconfig', this.kubeconfig];
    try {
      return (await run(process.execPath, argv, { maxBuffer: MAX_OUTPUT })).stdout;
    } catch (error) {
      const { stdout } = error as { stdout: string };
      if (stdout === '') throw error;
      return stdout;
    }
  }

  /** Names of the services that keep running. Those with a profile start only on request. */
  services(): readonly string[] {
    const text = readFileSync(join(root, 'docker-compose.yml'), 'utf8');
    const { services } = parse(text, { merge: true, maxAliasCount: -1 }) as {
      readonly services: Readonly<Record<string, { readonly profiles?: readonly string[] }>>;
    };
    return Object.keys(services).filter((name) => name !== 'pki' && services[name]?.profiles === undefined);
  }

  async state(service: string): Promise<ContainerState> {
    const state = (await this.states()).get(service);
    if (state === undefined) throw new Error(`${service} has no container`);
    return state;
  }

  /** States by service. */
  async states(): Promise<Map<string, ContainerState>> {
    const format = [
      '{{index .Config.Labels "com.docker.compose.service"}}',
      '{{.State.Pid}} {{.RestartCount}} {{.State.Running}}',
      '{{if .State.Health}}{{.State.Health.Status}}{{end}}',
    ].join(' ');
    const { stdout } = await run('docker', ['inspect', '--format', format, ...(await this.containers())]);
    const lines = stdout.split('\n').filter((line) => line !== '');
    return new Map(
      lines.map((line) => {
        const [service = '', pid, restarts, running, health] = line.trim().split(' ');
        const state = { pid: Number(pid), restarts: Number(restarts), isRunning: running === 'true' };
        return [service, health === undefined ? state : { ...state, health }];
      }),
    );
  }

  /** Kills the service's process, so that Docker restarts it. After `docker kill` it would not. */
  async kill(service: string): Promise<void> {
    const { pid } = await this.state(service);
    if (pid === 0) throw new Error(`${service} does not run`);
    process.kill(pid, 'SIGKILL');
  }

  /** Runs `nestor store …` with the gateway's certificate. */
  async store(...args: string[]): Promise<string> {
    const endpoints = ['0', '1', '2'].map((n) => `https://store-${n}:2379`).join(',');
    const files = ['--ca-file=ca.crt', '--cert-file=client.crt', '--key-file=client.key'];
    const options = [`--endpoints=${endpoints}`, ...files.map((file) => file.replace('=', '=/run/identity/'))];
    const command = ['node', 'bin/nestor', 'store', ...args, ...options];
    return this.compose('exec', '-T', 'gateway-0', ...command);
  }

  /** The service whose store member is the leader. */
  async storeLeader(): Promise<string> {
    // The command fails if a member is down, but prints the table anyway.
    const table = await this.store('status').catch((error: { stdout: string }) => error.stdout);
    const leader = /^https:\/\/(store-\d)\S*\s+\S+\s+\S+\s+\S+ \S+\s+true/m.exec(table)?.[1];
    if (leader === undefined) throw new Error(`no leader:\n${table}`);
    return leader;
  }

  /** Memory usage by service, from `docker stats`. */
  async memory(): Promise<string[]> {
    const format = '{{.Name}} {{.MemUsage}}';
    const { stdout } = await run('docker', ['stats', '--no-stream', '--format', format, ...(await this.containers())]);
    return stdout
      .split('\n')
      .filter((line) => line !== '' && !line.includes('-pki-'))
      .map((line) => line.replace(`${this.name}-`, '').replace(/-1 /, ' '))
      .sort();
  }

  private async containers(): Promise<string[]> {
    const label = `label=com.docker.compose.project=${this.name}`;
    return words((await run('docker', ['ps', '--all', '--quiet', '--filter', label])).stdout);
  }

  /** Resources of the project and its pods that still exist on this machine. */
  leftovers(): string[] {
    const docker = (...args: string[]): string[] => words(execFileSync('docker', args, { encoding: 'utf8' }));
    const project = `label=com.docker.compose.project=${this.name}`;
    const labels = [project, `label=nestor.dev/cluster=${this.id}`];
    return [
      ...labels.flatMap((label) => docker('ps', '--all', '--quiet', '--filter', label)).map((id) => `container ${id}`),
      ...docker('network', 'ls', '--format', '{{.Name}}', '--filter', `name=${this.id}`).map(
        (name) => `network ${name}`,
      ),
      ...docker('volume', 'ls', '--quiet', '--filter', `name=${this.id}`).map((name) => `volume ${name}`),
      ...readdirSync(this.podDirectory).map((name) => `file ${name}`),
      ...words(execFileSync('nft', ['list', 'tables'], { encoding: 'utf8' }))
        .filter((word) => word.includes(this.id))
        .map((table) => `packet filter rules ${table}`),
    ];
  }

  /** Removes the project and its pods, as described in docs/internals/separate-services.md. */
  async remove(): Promise<void> {
    await this.compose('stop');
    await this.compose('run', '--rm', 'purge');
    await this.compose('down', '--volumes');
  }

  /** Removes the temporary directory and its mount. */
  async dispose(): Promise<void> {
    await run('umount', ['--recursive', '--lazy', this.podDirectory]);
    rmSync(this.directory, { recursive: true, force: true });
  }
}

async function baseImages(): Promise<Record<string, string>> {
  const { stdout } = await run(process.execPath, [join(root, 'scripts/base-images.mjs')], { maxBuffer: MAX_OUTPUT });
  return Object.fromEntries(words(stdout).map((line) => line.split('=') as [string, string]));
}

function profiles(services: readonly string[]): string[] {
  return services.flatMap((name) => ['--profile', name]);
}

function words(text: string): string[] {
  return text.split(/\s+/).filter((word) => word !== '');
}
