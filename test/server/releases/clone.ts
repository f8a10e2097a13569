import { join } from 'node:path';
import { type HostCommand } from '../servers-lab';
import { type ShopLab } from './shop-lab';

const dockerfile = [
  'FROM scratch',
  'COPY busybox /bin/',
  'COPY busybox /bin/sh',
  'COPY busybox /bin/cp',
  'COPY version /',
];

/** One person's working directory on the laptop, with its own history and `.env`. Each clone pushes to a branch of its own. */
export class Clone {
  /** The value of PASSWORD in its `.env`. */
  password = '';
  private readonly path: string;

  private constructor(
    private readonly lab: ShopLab,
    private readonly user: string,
    private readonly name: string,
  ) {
    this.path = join(lab.servers.directory, name);
  }

  static async create(lab: ShopLab, user: string, name: string): Promise<Clone> {
    const clone = new Clone(lab, user, name);
    const origin = join(lab.servers.directory, 'shop.git');
    await lab.as(user, `git init --quiet --bare ${origin}; git clone --quiet ${origin} ${clone.path}`);
    await clone.sh(`git config user.name ${user}; git config user.email ${user}@example.com
      cp "$(which busybox)" .; printf 'busybox\\n.env\\n' >.gitignore; echo '${dockerfile.join('\n')}' >Dockerfile
      git commit --quiet --allow-empty --message 'Clone ${name}'`);
    return clone;
  }

  /** Merges what the other clones have pushed, and keeps its own files. */
  async pull(): Promise<void> {
    await this.sh(`git fetch --quiet
      for branch in $(git branch --remotes --format '%(refname)'); do
        git merge --quiet --strategy ours --allow-unrelated-histories --no-edit $branch
      done`);
  }

  /** Commits and pushes a file with these services. `version` is the commit's subject, and the file `/version` in the built image. */
  async commit(version: string, services: object): Promise<void> {
    const content = JSON.stringify({ name: 'shop', services, volumes: { data: { 'x-nestor': { size: '10m' } } } });
    await this.sh(`cat >compose.yaml <<'END'\n${content}\nEND
      echo ${version} >version; echo PASSWORD=${this.password} >.env
      git add --all; git commit --quiet --message ${version}; git push --quiet origin HEAD:refs/heads/${this.name}`);
  }

  async isAncestor(earlier: string, later: string): Promise<boolean> {
    const common = await this.sh(`git fetch --quiet; git merge-base ${earlier} ${later} || true`);
    return common.trim() === earlier;
  }

  /** Starts a command of `nestor compose` in this directory. */
  start(command: string, { isBuilderDown = false } = {}): HostCommand {
    const [verb, ...words] = command.split(' ');
    const builder = isBuilderDown ? `DOCKER_HOST=unix://${this.path}/stopped.sock` : '';
    const line = `nestor compose -p shop ${verb} --context ${this.user} ${words.join(' ')}`;
    return this.lab.startAs(this.user, `cd ${this.path}; exec env ${builder} ${line}`);
  }

  private sh(script: string): Promise<string> {
    return this.lab.as(this.user, `cd ${this.path}\n${script}`);
  }
}
