import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { eventually } from '../../tools/eventually';
import { type ServersLab } from '../servers-lab';
import { type ListedRelease, writeBusyboxImage } from './shop-lab';

/** A Compose project with the one service `app`, in the namespace `shop`. `program` is the path of any version's `nestor`. */
export class VersionedShop {
  private readonly file: string;

  constructor(
    private readonly servers: ServersLab,
    private readonly kubeconfig: string,
  ) {
    this.file = join(servers.directory, 'shop.yaml');
  }

  /** Uploads the image `app`, with `version` in the file `/version`. */
  async upload(program: string, version: string, config = {}): Promise<void> {
    const archive = join(this.servers.directory, 'app.tar');
    await writeBusyboxImage(archive, 'app', config, version);
    await this.servers.sh('host1', `${program} image load ${archive} -n shop --kubeconfig ${this.kubeconfig}`);
  }

  /** Runs `up` with this value of the service's variable. Resolves with all output. */
  async deploy(program: string, variable: string, ...flags: string[]): Promise<string> {
    const app = {
      image: 'app',
      restart: 'always',
      stop_grace_period: '1s',
      command: ['sleep', '9999'],
      environment: { TEXT: variable },
    };
    await writeFile(this.file, JSON.stringify({ name: 'shop', services: { app } }));
    return this.compose(program, ['up --wait', ...flags].join(' '));
  }

  /** Runs the command as from a laptop, which has no data directory. Resolves with all output. */
  compose(program: string, command: string): Promise<string> {
    const [verb, ...words] = command.split(' ');
    const remote = `--data-dir /nonexistent --kubeconfig ${this.kubeconfig}`;
    return this.servers.sh('host1', `${program} compose -f ${this.file} ${verb} ${remote} ${words.join(' ')} 2>&1`);
  }

  async listReleases(program: string): Promise<ListedRelease[]> {
    return JSON.parse(await this.compose(program, 'releases --format json')) as ListedRelease[];
  }

  /** Waits until the service has one pod, with this value of its variable and this version of the image. */
  async expectRunning({ variable, image }: { variable: string; image: string }): Promise<void> {
    const script = `for pod in $(kubectl get pods -n shop -l compose.nestor.dev/service=app -o name); do
      kubectl exec -n shop $pod -- sh -c 'echo $TEXT $(cat /version)'; done`;
    await eventually(async () => expect(await this.servers.sh('host1', script)).toBe(`${variable} ${image}\n`));
  }
}
