import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type GitState } from '#compose/releases';
import { dockerArchive, thisArchitecture } from '#images';
import { eventually } from '../../tools/eventually';
import { type HostCommand, ServersLab, START_MS } from '../servers-lab';
import { addCertificateScript } from '../site-certificate';

export const LAPTOP = 'host2';

/** An entry of `nestor compose releases --format json`. */
export interface ListedRelease extends Partial<GitState> {
  readonly number?: number;
  /** The name of its Release object. */
  readonly name?: string;
  readonly status: string;
  readonly command: string;
  readonly images: string;
  readonly isCurrent: boolean;
}

/** One server with the team `shop`, whose members ann and bob deploy from a laptop. */
export class ShopLab {
  private files = 0;

  private constructor(readonly servers: ServersLab) {}

  static async create(): Promise<ShopLab> {
    const lab = new ShopLab(await ServersLab.create(2));
    await lab.servers.init('host1', '--ingress');
    await lab.onServer('nestor team add shop --domain example.com');
    await lab.onServer(await addCertificateScript('shop', 'web', 'www.example.com'));
    for (const user of ['ann', 'bob']) await lab.addUser(user);
    await lab.upload('app');
    return lab;
  }

  onServer(command: string): Promise<string> {
    return this.servers.sh('host1', command);
  }

  async addUser(name: string): Promise<void> {
    await this.onServer(`nestor user add ${name} --role edit --namespace shop >${this.file(name)}`);
    await this.as(name, `mkdir -p ${this.projectOf(name)}`);
  }

  /** Uploads busybox under this name, with `/version`. Resolves with the short ID of the image. */
  async upload(tag: string, config = {}, version = tag): Promise<string> {
    const archive = this.file(`image-${this.files++}.tar`);
    await writeBusyboxImage(archive, tag, config, version);
    const output = await this.as('ann', `nestor image load ${archive} --context ann 2>&1`);
    return /Uploaded \S+ \((\w+)\)/.exec(output)![1]!;
  }

  /** Lets `nestor` on the laptop find git. */
  async installGit(): Promise<void> {
    await this.servers.sh(LAPTOP, 'mkdir -p /run/programs; ln -s "$(which git)" /run/programs');
  }

  /** Commits the user's file as the last `start` has written it, and resolves with the commit. The first call creates the repository. */
  async commit(user: string, subject: string): Promise<string> {
    const output = await this.as(
      user,
      `cd ${this.projectOf(user)}; git init --quiet; git add --all
       git -c user.name=${user} -c user.email=${user}@example.com commit --quiet --allow-empty --message '${subject}'
       git rev-parse HEAD`,
    );
    return output.trim();
  }

  async listReleases(): Promise<ListedRelease[]> {
    return JSON.parse(
      await this.as('ann', 'nestor compose -p shop releases --context ann --format json'),
    ) as ListedRelease[];
  }

  as(user: string, command: string): Promise<string> {
    return this.servers.sh(LAPTOP, `export KUBECONFIG=${this.file(user)}\n${command}`);
  }

  startAs(user: string, script: string): HostCommand {
    return this.servers.start(LAPTOP, `export KUBECONFIG=${this.file(user)}\n${script}`);
  }

  /** Starts a command of `nestor compose`, with a file that has these services on its standard input. */
  start(user: string, command: string, services?: object): HostCommand {
    const path = join(this.projectOf(user), `${user}.yaml`);
    const source = services === undefined ? '-p shop' : `-f ${path}`;
    const content = JSON.stringify({ name: 'shop', services, volumes: { data: { 'x-nestor': { size: '10m' } } } });
    const write = services === undefined ? '' : `cat >${path} <<'END'\n${content}\nEND\n`;
    const [verb, ...words] = command.split(' ');
    const line = `nestor compose ${source} ${verb} --context ${user} ${words.join(' ')}`;
    return this.startAs(user, `${write}exec ${line}`);
  }

  /** Resolves with all output. Rejects with it if the command fails. */
  async compose(user: string, command: string, services?: object): Promise<string> {
    const started = this.start(user, command, services);
    if ((await started.exitCode) !== 0) throw new Error(`${command}: ${started.output}`);
    return started.output;
  }

  /** Visits the domain ten times a second. */
  startVisitor(): HostCommand {
    return this.servers.start(LAPTOP, `exec ${visit}'/?[1-99999]' --no-buffer --rate 10/s`);
  }

  async expectServed(text: string): Promise<void> {
    await eventually(async () => expect(await this.servers.sh(LAPTOP, visit)).toBe(`${text}\n`), 30_000);
  }

  /** Until it first fails, the store and the gateway share that process, so clients lose their connections too. */
  async killControllers(): Promise<void> {
    await eventually(() => this.onServer("pkill -KILL -f '[r]un (control-plane|.*release-controller)'"), START_MS);
  }

  private projectOf(user: string): string {
    return this.file(`${user}-project`);
  }

  private file(name: string): string {
    return join(this.servers.directory, name);
  }
}

/** Writes an archive for `nestor image load`: busybox under this name, with `version` in the file `/version`. */
export async function writeBusyboxImage(archive: string, tag: string, config: object, version: string): Promise<void> {
  const busybox = readFileSync(execFileSync('which', ['busybox'], { encoding: 'utf8' }).trim());
  const files = [
    ...['/bin', '/data', '/tmp'].map((path) => ({ path, mode: 0o777, isDirectory: true as const })),
    { path: '/bin/busybox', mode: 0o755, content: busybox },
    ...['sh', 'cp', 'cat', 'sleep', 'httpd', 'touch', 'true'].map((name) => ({
      path: `/bin/${name}`,
      linkTo: 'busybox',
    })),
    { path: '/version', mode: 0o644, content: Buffer.from(version) },
  ];
  const image = {
    architecture: thisArchitecture(),
    tags: [`${tag}:latest`],
    files,
    config: { Env: ['PATH=/bin'], ...config },
  };
  await writeFile(archive, dockerArchive(image));
}

const visit = 'curl -kfsS --resolve www.example.com:443:10.0.0.11 https://www.example.com';

/** Serves the value of its variable. */
export function web(text: string, port = 8080, keys = {}) {
  return {
    image: 'app',
    stop_grace_period: '1s',
    environment: { TEXT: text },
    command: ['sh', '-c', `echo $$TEXT >/tmp/index.html; exec httpd -f -p ${port} -h /tmp`],
    'x-nestor': { domain: 'www.example.com', port },
    ...keys,
  };
}

/** A migration that runs `script`, and then adds the text to /data/log, which db shows. web waits for it. */
export function withMigration(text: string, script = 'true') {
  const common = { image: 'app', stop_grace_period: '1s', volumes: ['data:/data'] };
  return {
    db: { ...common, restart: 'always', command: ['sleep', '9999'] },
    migrate: { ...common, command: ['sh', '-ec', `${script}; echo ${text} >>/data/log`] },
    web: web(text, 8080, { depends_on: { migrate: { condition: 'service_completed_successfully' } } }),
  };
}
