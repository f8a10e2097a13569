import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { eventually } from '../../tools/eventually';
import { helmPath, kubectlPath } from '../../tools/kubernetes-clients';
import { onlyInLongRun } from '../../tools/run-settings';

const SLOW_MS = 300_000;
const cwd = mkdtempSync(join(tmpdir(), 'nestor-any-language-'));
const env = { ...process.env, TMPDIR: join(cwd, 'tmp'), KUBECTL: '' };
const start = (...args: string[]) =>
  promisify(execFile)(process.execPath, [join(__dirname, '../../../bin/nestor'), ...args], { cwd, env });
const nestor = (...args: string[]) =>
  start(...args).then(
    (output) => ({ ...output, code: 0 }),
    (error: { code: number; stdout: string; stderr: string }) => error,
  );

beforeAll(async () => {
  env.KUBECTL = await kubectlPath('v32');
  for (const folder of ['tmp', 'steps']) mkdirSync(join(cwd, folder));
  for (const step of ['9-create', '10-delete'])
    writeFileSync(
      join(cwd, `steps/${step}.yaml`),
      '{ apiVersion: v1, kind: ConfigMap, metadata: { name: a, labels: { copy: it } } }',
    );
});
afterEach(() => eventually(() => expect(readdirSync(env.TMPDIR)).toEqual([])));
afterAll(() => rmSync(cwd, { recursive: true }));

describe('nestor test', () => {
  it(
    'says that pods are simulated when helm test times out',
    async () => {
      mkdirSync(join(cwd, 'chart/templates'), { recursive: true });
      writeFileSync(join(cwd, 'chart/Chart.yaml'), '{ apiVersion: v2, name: a, version: 0.1.0 }');
      const metadata = { name: 'a', annotations: { 'helm.sh/hook': 'test' } };
      const spec = { restartPolicy: 'Never', containers: [{ name: 'a', image: 'a', command: ['wget', 'a'] }] };
      writeFileSync(
        join(cwd, 'chart/templates/test.yaml'),
        JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata, spec }),
      );
      const script = 'export HOME=$PWD; $0 install a chart && $0 test a --timeout 1s';
      const { code, stderr } = await nestor('test', '--', 'sh', '-c', script, await helmPath());
      expect([code, stderr]).toEqual([1, expect.stringContaining('The pods of nestor test are simulated')]);
    },
    SLOW_MS,
  );

  it(
    'offers the clock, snapshots and faults, returns the exit code, and prints the causes',
    async () => {
      const script = `call() { curl -s --noproxy '*' "$NESTOR_TEST_URL/$1" -d "$2"; }
      call snapshot; $KUBECTL delete configmap a; call restore; $KUBECTL get configmap a -o name
      call fail; call proxy | node -p 'JSON.parse(fs.readFileSync(0)).kubeconfig' >faulty
      call fail '{"resource":"pods","code":418}'; $KUBECTL --kubeconfig faulty get pods; call clear
      curl -s --noproxy '*' -X POST "\${NESTOR_TEST_URL%/*}/guess/clear"
      $KUBECTL create pdb a --selector a=b --min-available 1
      call stopNode '{"node":"node-1"}'; call advance '{"duration":"2m"}'
      $KUBECTL get pdb a -o 'jsonpath=budget:{.status.observedGeneration}.'; exit 7`;
      const { code, stdout, stderr } = await nestor(
        'test',
        '-f',
        'steps',
        '--without=disruption-controller',
        '--',
        'sh',
        '-c',
        script,
      );
      expect(stdout).toMatch(
        /deleted.*configmap\/a.*call \/proxy first.*"hits":\[1\].*must begin with.*"now".*budget:\./s,
      );
      expect([code, stderr]).toEqual([7, expect.stringContaining('node/node-1: The node is not ready')]);
    },
    SLOW_MS,
  );

  it('leaves no process and no file after SIGKILL', async () => {
    const running = start('test', '--', 'sh', '-c', 'sleep 600 & $KUBECTL get --raw /version; wait');
    await once(running.child.stdout!, 'data');
    running.child.kill('SIGKILL');
    // The promise settles only when `sleep` has closed the output, too.
    await expect(running).rejects.toMatchObject({ signal: 'SIGKILL' });
  });

  it('tells go test to start a cluster for each package, and names a program that does not exist', async () => {
    writeFileSync(join(cwd, 'go'), `#!/bin/sh\neval "$3" ./missing.test`, { mode: 0o755 });
    expect(await nestor('test', '--nodes=0', '--', './go', 'test', './...')).toMatchObject({
      code: 127,
      stderr: 'nestor: cannot run ./missing.test: there is no such program\n',
    });
  });
});

describe('nestor explore', () => {
  const operator = [process.execPath, join(__dirname, 'operator.mjs')];
  const explore = (mistake: string, ...flags: string[]) =>
    nestor('explore', '--steps=steps', '--nodes=0', ...flags, '--', ...operator, mistake);

  it(
    'finds a mistake in a separate process, after faults that it survives',
    async () => {
      const { code, stdout } = await explore('ignores-409', '--faults=crash after,error at,conflict at');
      expect(stdout).toContain('ConfigMap default/a .data.done: found nothing');
      expect([code, stdout]).toEqual([
        1,
        expect.stringContaining('"9-create.yaml: conflict at update configmaps default/a #1"'),
      ]);
    },
    SLOW_MS,
  );

  it('shows the output of an operator that exits', async () => {
    const { code, stderr } = await nestor('explore', '--steps=steps', '--', 'sh', '-c', 'echo no license; exit 3');
    expect([code, stderr]).toEqual([2, expect.stringMatching(/exits with code 3.*no license/s)]);
  });

  onlyInLongRun(() => {
    it.each([
      ['none', 0, 'No mistake found'],
      ['ignores-500', 1, 'error at create secrets'],
      ['polls', 2, /does not come to rest|never becomes idle/],
    ])(
      'judges an operator with the mistake %s',
      async (mistake, expected, text) => {
        const { code, stdout, stderr } = await explore(mistake);
        expect([code, stdout + stderr]).toEqual([expected, expect.stringMatching(text)]);
      },
      SLOW_MS,
    );
  });
});
