import { execFile, execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { parse } from 'yaml';
import { freePorts } from '../../tools/free-ports';
import { kubectlPath } from '../../tools/kubernetes-clients';
import { readSections } from '../../tools/read-sections';
import { composeReference } from '../../tools/requirements';
import { UnprivilegedUser } from '../../tools/unprivileged-user';

const run = promisify(execFile);
const root = join(__dirname, '../../..');
const MAX_OUTPUT = 64 << 20;
const IMAGE = 'nestor:test';
export const PAGE = 'docs/start/separate-services.md';

export type StoreVariant = 'nestor' | 'etcd';

/** The state of a service's container. */
export interface ContainerState {
  readonly pid: number;
  readonly restarts: number;
  /** `healthy`, `unhealthy` or `starting`. Absent for containers without a health check. */
  readonly health?: string;
  readonly isRunning: boolean;
}

/**
 * Runs `docker-compose.yml` from a copy of the sources, which belongs to an ordinary user in the group `docker`. It has separate
 * addresses, ports and directories, so that other clusters can run on the machine.
 */
export class ComposeProject {
  readonly id = randomBytes(4).toString('hex');
  readonly name = `nestor-test-${this.id}`;
  private readonly user = new UnprivilegedUser({ groups: ['docker'] });
  readonly directory = this.user.home;
  readonly clone = join(this.directory, 'nestor');
  readonly keysDirectory = join(this.clone, '.nestor-compose');
  /** Does not exist before the start. */
  readonly podDirectory = join(this.directory, 'pods');
  /** The user's whole PATH. It has no Node. */
  private readonly programs = join(this.directory, 'programs');
  private env: NodeJS.ProcessEnv = process.env;

  constructor(private readonly variant: StoreVariant = 'nestor') {}

  /** Sets up what the manual asks for: Docker, the clone and the base images. Takes minutes the first time. */
  async prepare(): Promise<void> {
    const [api, nats, dashboard] = await freePorts(3);
    const isGiven = ['NODE_IMAGE', 'NATS_IMAGE', 'POSTGRES_IMAGE'].every((name) => name in process.env);
    this.env = {
      ...process.env,
      ...(isGiven ? {} : await baseImages()),
      COMPOSE_PROJECT_NAME: this.name,
      NESTOR_BUILD_NETWORK: 'host',
      NESTOR_IMAGE: IMAGE,
      NESTOR_HOME: undefined,
      NESTOR_POD_DIR: this.podDirectory,
      NESTOR_CLUSTER_NAME: this.id,
      NESTOR_API_PORT: String(api),
      NESTOR_NATS_PORT: String(nats),
      NESTOR_DASHBOARD_PORT: String(dashboard),
      NESTOR_POD_CIDR: '10.61.0.0/16',
      NESTOR_SERVICE_CIDR: '10.62.0.0/16',
      NESTOR_DNS_IP: '10.62.0.10',
    };
    if (this.variant === 'etcd') {
      this.env['COMPOSE_FILE'] = 'docker-compose.yml:docker-compose.etcd.yml';
      this.env['ETCD_IMAGE'] ??= await this.buildEtcdImage();
    }
    const plugins = join(this.directory, '.docker/cli-plugins');
    for (const folder of [this.clone, this.programs, plugins]) mkdirSync(folder, { recursive: true });
    symlinkSync(composeReference(), join(plugins, 'docker-compose'));
    for (const path of words((await run('which', ['docker', 'curl'])).stdout))
      symlinkSync(path, join(this.programs, basename(path)));
    const sources = 'git ls-files -z --cached --others --exclude-standard';
    const copy = `${sources} | tar --null --files-from=- --ignore-failed-read --create | tar --extract --directory="$0"`;
    await run('bash', ['-o', 'pipefail', '-c', copy, this.clone], { cwd: root });
    await run('chown', ['--recursive', `${this.user.uid}:${this.user.uid}`, this.directory]);
    // So that `up` has to build the image. Its layers stay in the cache.
    if ((await run('docker', ['images', '--quiet', IMAGE])).stdout !== '')
      await run('docker', ['rmi', '--force', '--no-prune', IMAGE]);
  }

  /** Runs a shell script as the user, in the clone. Resolves with its output; rejects if it fails. */
  async asUser(script: string): Promise<string> {
    const [program = '', ...args] = this.user.command;
    const env = ['env', '--unset=DOCKER_CONFIG', `HOME=${this.directory}`, `PATH=${this.programs}`];
    const options = { cwd: this.clone, env: this.env, maxBuffer: MAX_OUTPUT };
    const running = run(program, [...args, ...env, '/bin/sh', '-euc', script], options);
    running.child.stdin?.end();
    return (await running).stdout;
  }

  /** Runs the commands of a section of the manual's page, as the user. */
  follow(heading: string): Promise<string> {
    const commands = readSections(PAGE).get(heading);
    if (!commands) throw new Error(`${PAGE} has no commands under ${heading}`);
    return this.asUser(commands);
  }

  /** Adds kubectl to the user's PATH. */
  async installKubectl(): Promise<void> {
    copyFileSync(await kubectlPath('v36'), join(this.programs, 'kubectl'));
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
    return join(this.keysDirectory, 'admin/kubeconfig');
  }

  /** Writes a file to the project's temporary directory. */
  write(name: string, text: string): void {
    writeFileSync(join(this.directory, name), text);
  }

  /** Runs Docker Compose. Resolves with its output; rejects if it fails. */
  async compose(...args: string[]): Promise<string> {
    const options = { cwd: this.clone, env: this.env, maxBuffer: MAX_OUTPUT };
    const { stdout } = await run(composeReference(), args, options);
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
    return Object.keys(services).filter(
      (name) => !['pki', 'wait', 'ready'].includes(name) && services[name]?.profiles === undefined,
    );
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
      .filter((line) => line !== '' && !/-(pki|wait)-/.test(line))
      .map((line) => line.replace(`${this.name}-`, '').replace(/-1 /, ' '))
      .sort();
  }

  /** IDs of the project's containers. */
  async containers(): Promise<string[]> {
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
      ...(existsSync(this.podDirectory) ? [`directory ${this.podDirectory}`] : []),
      ...readdirSync(this.keysDirectory).map((name) => `keys ${name}`),
      ...words(execFileSync('nft', ['list', 'tables'], { encoding: 'utf8' }))
        .filter((word) => word.includes(this.id))
        .map((table) => `packet filter rules ${table}`),
    ];
  }

  /** Removes the project, its pods and the user's files. */
  async dispose(): Promise<void> {
    await this.follow('Remove');
    this.user.remove();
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
