import { execFile, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { eventually } from '../../tools/eventually';
import { type NestorCluster } from '../../tools/nestor';

const nestor = join(__dirname, '../../../bin/nestor');
const project = `
name: daily
x-common: &common { image: nestor-test/daily, stop_grace_period: 0s }
services:
  web:
    <<: *common
    user: app
    command: sh -c 'cp /etc/motd /tmp/at-start; exec httpd -f -p 8080 -h /etc'
    ports: ['127.0.0.1:28090:8080']
    healthcheck: { test: 'nc localhost 8080 -e true', interval: 1s }
    develop:
      watch:
        - { path: src, action: sync, target: /app, ignore: ['**/*.log'], initial_sync: true }
        - { path: motd, action: sync+restart, target: /etc/motd }
  task:
    <<: *common
    profiles: [tools]
    depends_on: { web: { condition: service_healthy } }
`;

/** Tests `run`, `exec -u`, `cp`, `port`, `ls` and `watch` on a running cluster with real containers. */
export function describeDailyCommands(cluster: NestorCluster): void {
  describe('daily commands', () => {
    let cwd = '';
    const env = { ...process.env, NESTOR_HOME: cluster.home };
    const sh = async (script: string): Promise<string> => {
      const prelude = `compose() { "${process.execPath}" "${nestor}" compose "$@"; }; exec </dev/null`;
      return (await promisify(execFile)('sh', ['-ec', `${prelude}\n${script}`], { cwd, env })).stdout;
    };

    beforeAll(async () => {
      cwd = mkdtempSync(join(tmpdir(), 'nestor-daily-'));
      writeFileSync(join(cwd, 'compose.yaml'), project);
      await sh(`mkdir -p root/bin root/etc src/deep; mkdir -m 1777 root/tmp; echo one >src/deep/ä; echo old | tee motd >root/etc/motd
        cp "$(which busybox)" root/bin; root/bin/busybox --install root/bin
        printf 'root:x:0:0::/:\napp:x:7:7::/:\nother:x:8:9::/:\n' >root/etc/passwd; tar -C root -cf image.tar .`);
      await cluster.nestor('image', 'import', join(cwd, 'image.tar'), 'nestor-test/daily');
    });
    afterAll(() => rmSync(cwd, { recursive: true }));

    it('runs a command after its dependencies, with its input, both outputs and its exit code', async () => {
      const script = 'echo $A; cat; wget -qO- web:8080/motd; echo problem >&2; exit 7';
      await expect(sh(`echo input | compose run --rm -e 'A=$B' task sh -c '${script}'`)).rejects.toMatchObject({
        code: 7,
        stdout: '$B\ninput\nold\n',
        stderr: expect.stringMatching(/problem\n$/) as unknown,
      });
      await eventually(async () => expect(await cluster.kubectl('get', 'pods', '-n', 'daily')).not.toContain('task'));
    });

    it('fails without waiting for the time limit if the program of a service does not exist', async () => {
      const typo = { image: 'nestor-test/daily', command: 'htpd', expose: [80] };
      writeFileSync(join(cwd, 'typo.yaml'), JSON.stringify({ name: 'typo', services: { typo } }));
      await expect(sh('compose -f typo.yaml up --wait-timeout 30')).rejects.toThrow(/typo exited with code[^]*htpd/);
      await sh('compose -f typo.yaml down');
    });

    it('prints ports and projects, and executes as another user', async () => {
      const script =
        'compose --ansi never --progress plain up --quiet-pull web >&2; compose port web 8080; compose ls --filter name=dai; compose exec -u other web id -g';
      expect(await sh(script)).toMatch(/^127.0.0.1:28090\nNAME.*\ndaily +running\(1\) +daily\n9\n$/);
    });

    it('lets only administrators choose the user', async () => {
      await cluster.kubectl('create', 'rolebinding', 'ann', '-n', 'daily', '--clusterrole=edit', '--user=ann');
      const asAnn = cluster.kubectl('exec', '--as=ann', '-n', 'daily', 'deploy/web', '--', 'nestor.dev/user=0', 'id');
      await expect(asAnn).rejects.toThrow('only members of system:masters');
    });

    it('copies a directory in both directions', async () => {
      expect(await sh('compose cp src web:/copy; compose cp web:/copy/deep back; cat back/ä')).toBe('one\n');
    });

    it("keeps a container's files through stop, start and up, until it is recreated", async () => {
      const script = `exec 3>&1 >&2; list() { compose exec web ls /copy >&3 || echo gone >&3; }
        compose stop; compose start; list; compose stop; compose up; list; compose up --force-recreate; list`;
      expect(await sh(script)).toBe('deep\ndeep\ngone\n');
    }, 120_000);

    it('goes on watching after a failed start, and then starts the dependents too', async () => {
      const common = { image: 'nestor-test/daily', stop_grace_period: '0s', expose: [80] };
      const api = {
        ...common,
        command: 'sh /src/main.sh',
        volumes: ['./failing:/src:ro'],
        healthcheck: { test: 'test -e /tmp/ready', interval: '1s', retries: 60 },
        develop: { watch: [{ path: 'failing', action: 'restart' }] },
      };
      const client = { ...common, command: 'sleep 600', depends_on: { api: { condition: 'service_healthy' } } };
      writeFileSync(join(cwd, 'failing.yaml'), JSON.stringify({ name: 'failing', services: { api, client } }));
      await sh("mkdir failing; echo 'if then' >failing/main.sh");
      const watcher = spawn(process.execPath, [nestor, 'compose', '-f', 'failing.yaml', 'watch'], { cwd, env });
      let output = '';
      for (const stream of [watcher.stdout, watcher.stderr]) stream.on('data', (chunk) => (output += String(chunk)));
      try {
        await eventually(() => expect(output).toContain('Watch enabled'), 60_000);
        expect(output).toContain('syntax error');
        await sh("echo 'touch /tmp/ready; exec sleep 600' >failing/main.sh");
        await eventually(() => expect(output).toContain('Service client created'), 60_000);
      } finally {
        watcher.kill();
      }
      await sh('compose -f failing.yaml down');
    }, 150_000);

    it('syncs changes, and keeps them across a restart', async () => {
      const watcher = spawn(process.execPath, [nestor, 'compose', 'watch'], {
        cwd,
        env,
        stdio: ['ignore', 'ignore', 'pipe'],
      });
      let problems = '';
      watcher.stderr.on('data', (chunk) => (problems += String(chunk)));
      const read = () => cluster.kubectl('exec', '-n', 'daily', 'deploy/web', '--', 'grep', '-r', '.', '/app', '/tmp');
      const expectFiles = (text: string) => eventually(async () => expect(await read()).toBe(text), 30_000);
      try {
        await expectFiles('/app/deep/ä:one\n/tmp/at-start:old\n');
        await sh('echo ignored >src/a.log; mv src/deep src/moved; echo two >src/moved/ä');
        await expectFiles('/app/moved/ä:two\n/tmp/at-start:old\n');
        expect(await sh('compose exec web stat -c %u:%g /app/moved /app/moved/ä')).toBe('7:7\n7:7\n');
        await expect(sh('compose watch')).rejects.toThrow('already runs for web');
        // A file cannot replace a directory that has content.
        await sh('compose exec -u 0 web mkdir -p /app/blocked/inside; echo lost >src/blocked; echo three >src/moved/ä');
        await expectFiles('/app/moved/ä:three\n/tmp/at-start:old\n');
        expect(problems).toContain('skipping /app/blocked until the next save');
        await sh('rm src/blocked; echo two >src/moved/ä');
        await sh('echo new >saved; mv saved motd');
        await expectFiles('/app/moved/ä:two\n/tmp/at-start:new\n');
      } finally {
        watcher.kill();
      }
    });

    it('keeps one address for overlapping versions with endpoint_mode: vip', async () => {
      const release = (version: string, mode: string) => {
        const api = {
          image: 'nestor-test/daily',
          command: `sh -c 'echo ${version} >/tmp/index.html; exec httpd -f -h /tmp'`,
          expose: [80],
          stop_grace_period: '0s',
          deploy: { endpoint_mode: mode, update_config: { order: 'start-first' } },
        };
        writeFileSync(join(cwd, 'compose.override.yaml'), JSON.stringify({ services: { api } }));
        return sh('compose up');
      };
      await release('one', 'dnsrr');
      await release('two', 'vip');
      const address = await cluster.kubectl('get', 'service/api', '-n', 'daily', '-o', 'jsonpath={.spec.clusterIP}');
      await release('three', 'vip');
      expect(await sh(`compose exec web wget -qO- ${address}`)).toBe('three\n');
    });
  });
}
