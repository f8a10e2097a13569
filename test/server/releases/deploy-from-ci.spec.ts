/** @needs root nats busybox dockerd */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { onlyInLongRun } from '../../tools/run-settings';
import { documentedSteps } from '../documented-steps';
import { type HostCommand, START_MS } from '../servers-lab';
import { ShopLab } from './shop-lab';

const page = readFileSync(join(__dirname, '../../../docs/operate/deploy-from-ci.md'), 'utf8');
const RUNNER = 'host2';

/** The YAML block of the page whose first line names this file. */
function documentedFile(name: string): string {
  const block = page.split(`\`\`\`yaml\n# ${name}\n`)[1];
  if (block === undefined) throw new Error(`the page has no file ${name}`);
  return block.slice(0, block.indexOf('```'));
}

const github = parse(documentedFile('.github/workflows/deploy.yml')) as {
  jobs: { deploy: { steps: { name?: string; env: Record<string, string>; run: string }[] } };
};
const githubStep = github.jobs.deploy.steps.find(({ name }) => name === 'Deploy')!;
const gitlab = parse(documentedFile('.gitlab-ci.yml')) as { deploy: { script: string[] } };

const dockerfile = `FROM scratch
COPY busybox /bin/
CMD ["busybox", "sh", "-c", "echo $DATABASE_PASSWORD $(busybox cat /run/secrets/api_token) >/index.html; echo listening; busybox httpd -p 8080 -h /; trap exit TERM; busybox sleep 9999 & wait"]`;

jest.setTimeout(2 * START_MS);

describe('the commands of docs/operate/deploy-from-ci.md', () => {
  let lab: ShopLab;
  let project: string;
  let kubeconfigSecret: string;

  const follow = (heading: string) => lab.onServer(`cd /var/lib\n${documentedSteps(page, heading)[0]!.script}`);
  const asCi = (command: string) => lab.as('ci', command);
  const compose = (command: string) => asCi(`nestor compose -p shop ${command} --context ci-1`);
  const readResult = (): unknown => JSON.parse(readFileSync(join(project, 'release.json'), 'utf8'));
  const secrets = (version: number): Record<string, string> => ({
    DEPLOY_KUBECONFIG: kubeconfigSecret,
    DATABASE_PASSWORD: `hidden-password-${version}`,
    API_TOKEN: `hidden-token-${version}`,
  });
  const expectServed = (version: number) => lab.expectServed(`hidden-password-${version} hidden-token-${version}`);

  function startJob(script: string, variables: Record<string, string>): HostCommand {
    const exports = Object.entries(variables).map(([name, value]) => `export ${name}='${value}'`);
    return lab.servers.start(RUNNER, [`cd ${project}; unset KUBECONFIG`, ...exports, script].join('\n'));
  }

  /** A step on GitHub gets only the secrets that its `env` names. */
  function startOnGitHub(version: number): HostCommand {
    const variables = Object.entries(githubStep.env).map(([name, text]): [string, string] => [
      name,
      text.replace(/\$\{\{ secrets\.(\w+) \}\}/, (_, secret: string) => secrets(version)[secret] ?? ''),
    ]);
    return startJob(githubStep.run, { ...Object.fromEntries(variables), RUNNER_TEMP: lab.servers.directory });
  }

  const startOnGitLab = (version: number) =>
    startJob(gitlab.deploy.script.join('\n'), { ...secrets(version), TMPDIR: lab.servers.directory });

  async function expectEnd(job: HostCommand, exitCode: number, release: object): Promise<void> {
    expect([await job.exitCode, job.output]).toEqual([exitCode, expect.any(String)]);
    expect(readResult()).toMatchObject({ release });
    expect(job.output + JSON.stringify(readResult())).not.toMatch(/hidden-|forbidden/i);
  }

  /** Adds a Job with a volume. It starts after web has been replaced, so that there is something to return from. */
  function addJob(...command: string[]): void {
    const check = { build: '.', command, depends_on: ['web'], volumes: ['data:/data'], stop_grace_period: '1s' };
    const services = { check: { ...check, deploy: { mode: 'replicated-job' } } };
    const volumes = { data: { 'x-nestor': { size: '10m' } } };
    writeFileSync(join(project, 'compose.override.yaml'), JSON.stringify({ services, volumes }));
  }

  beforeAll(async () => {
    lab = await ShopLab.create();
    project = join(lab.servers.directory, 'project');
    mkdirSync(project);
    writeFileSync(join(project, 'compose.yaml'), documentedFile('compose.yaml'));
    writeFileSync(join(project, 'Dockerfile'), dockerfile);
    await lab.servers.startDocker(RUNNER);
    kubeconfigSecret = await follow('Create the user');
    writeFileSync(join(lab.servers.directory, 'ci'), Buffer.from(kubeconfigSecret, 'base64'));
    await asCi(`cp "$(which busybox)" ${project}`);
  });
  afterAll(() => lab?.servers.destroy());

  it('creates a token that expires after 90 days, and lists that date', async () => {
    const token = await asCi("kubectl config view --raw -o jsonpath='{.users[0].user.token}'");
    const { iat, exp } = JSON.parse(Buffer.from(token.split('.')[1]!, 'base64url').toString()) as Record<
      string,
      number
    >;
    expect(exp! - iat!).toBe(90 * 86_400);
    const [, listed = ''] = /ci-1 +nestor:deploy +shop +\S+ +(\S+)/.exec(await lab.onServer('nestor user list')) ?? [];
    expect(Math.abs(Date.parse(listed) / 1000 - exp!)).toBeLessThan(10);
  });

  it('refuses the role for the whole cluster', async () => {
    await expect(lab.onServer('nestor user add all --role deploy')).rejects.toThrow('deploy needs --namespace');
  });

  it('fails without a result if a secret is empty', async () => {
    const job = startJob(gitlab.deploy.script.join('\n'), {
      ...secrets(0),
      DATABASE_PASSWORD: '',
      TMPDIR: lab.servers.directory,
    });
    expect([await job.exitCode, job.output]).toEqual([1, expect.stringContaining('DATABASE_PASSWORD')]);
    expect(readFileSync(join(project, 'release.json'), 'utf8')).toBe('');
  });

  it('builds and deploys with the script for GitHub, as that user', async () => {
    await expectEnd(startOnGitHub(1), 0, { phase: 'Deployed', number: 1 });
    await expectServed(1);
    expect(await compose('releases')).toMatch(/\n1 .* ci-1 +deployed/);
    expect(await compose('ps')).toContain('web');
    expect(await compose('logs')).toContain('listening');
  });

  it.each([
    ['its Docker does not run', { DOCKER_HOST: 'unix:///run/stopped.sock' }, 'no image builder is available'],
    ['a secret has become empty', { API_TOKEN: '' }, '--accept empty-value:api-token'],
  ])('fails, and changes nothing, if %s', async (_, variables, cause) => {
    const job = startJob(gitlab.deploy.script.join('\n'), {
      ...secrets(2),
      TMPDIR: lab.servers.directory,
      ...variables,
    });
    expect([await job.exitCode, job.output]).toEqual([1, expect.stringContaining(cause)]);
    expect(await compose('releases')).not.toMatch(/\n2 /);
    await expectServed(1);
  });

  it('returns from a release that fails, with the script for GitLab', async () => {
    addJob('busybox', 'false');
    await expectEnd(startOnGitLab(2), 1, { phase: 'Failed', returnedTo: 1 });
    await expectServed(1);
  });

  it('refuses exec, and the other rights that the page excludes', async () => {
    await expect(asCi('kubectl exec deployment/web -- busybox true')).rejects.toThrow(
      /cannot \w+ resource "pods\/exec"/,
    );
    const requests = [
      'create pods --subresource attach',
      'create pods --subresource portforward',
      'create serviceaccounts --subresource token',
      'impersonate serviceaccounts',
      'create rolebindings',
      'get secrets --namespace default',
    ];
    const answers = await asCi(requests.map((request) => `kubectl auth can-i ${request} || true`).join('\n'));
    expect(answers).toBe('no\n'.repeat(requests.length));
  });

  onlyInLongRun(() => {
    it('cancels a release', async () => {
      addJob('busybox', 'sleep', '9999');
      const job = startOnGitLab(3);
      await job.printed(/Service check is running/);
      await compose('cancel');
      await expectEnd(job, 1, { phase: 'Cancelled', returnedTo: 1 });
    });

    it('deploys and rolls back as the successor, and refuses the removed user', async () => {
      kubeconfigSecret = await follow('Renew the user');
      await follow('Remove the user');
      await expect(compose('ps')).rejects.toThrow(/Unauthorized|credentials/);
      addJob('busybox', 'true');
      await expectEnd(startOnGitLab(4), 0, { phase: 'Deployed' });
      await expectServed(4);
      writeFileSync(join(lab.servers.directory, 'ci'), Buffer.from(kubeconfigSecret, 'base64'));
      const rollback = (flags: string) => asCi(`nestor compose -p shop rollback --context ci-2 ${flags}`);
      await expect(rollback('--yes')).rejects.toThrow('--accept old-secret:DATABASE_PASSWORD');
      expect(await rollback('--keep-secrets')).toContain('check is removed');
      await expectServed(4);
    });
  });
});
