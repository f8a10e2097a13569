/** @needs root nats busybox dockerd pebble wireguard sshd sudo pinned-node */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { captureSwitch } from '../engine/network/capture';
import { eventually } from '../tools/eventually';
import { writeNodeMirror } from '../tools/node-mirror';
import { Pebble } from '../tools/pebble';
import { isLong, onlyInLongRun } from '../tools/run-settings';
import { documentedSteps } from './documented-steps';
import { ServersLab, START_MS } from './servers-lab';
import { type LaptopLine, SshLab } from './ssh/ssh-lab';
import { tutorialCommands } from './ssh/tutorial';

const byHand = readFileSync(join(__dirname, '../../docs/reference/by-hand.md'), 'utf8');
/** The addresses of the cluster's servers. `npm run test:long` joins two more servers to the first. */
const addresses = isLong ? ['10.0.0.11', '10.0.0.12', '10.0.0.13'] : ['10.0.0.11'];

jest.setTimeout(2 * START_MS);

describe('the commands of docs/start/one-server.md', () => {
  let lab: ServersLab;
  let ssh: SshLab;
  let line: LaptopLine;
  let pebble: Pebble;
  /** Empty for the context of `init`. Later tests are a member of the team. */
  let useKubeconfig = '';

  /** Resolves with the standard output. */
  async function onLaptop(script: string): Promise<string> {
    const command = ssh.start(`cd shop; ${useKubeconfig}\n${script}`);
    if ((await command.exitCode) !== 0) lab.throwWithLogs(new Error(`${script}: ${command.output}`));
    return command.stdout;
  }
  const followByHand = (heading: string): Promise<string> => onLaptop(documentedSteps(byHand, heading)[0]!.script);
  const visit = (address: string): string =>
    `curl -fsS --cacert ${pebble.rootFile} --resolve shop.example.com:443:${address} https://shop.example.com`;
  const visitAll = (): Promise<string> => onLaptop(addresses.map(visit).join('\n'));
  const expectClosedPort = (address: string): Promise<void> =>
    expect(onLaptop(`curl -sS --connect-timeout 1 https://${address}:9345`)).rejects.toThrow('curl: (28)');

  beforeAll(async () => {
    lab = await ServersLab.create(4);
    ssh = await SshLab.create(lab);
    await Promise.all(lab.hosts.slice(0, addresses.length).map((host) => ssh.addMachine(host)));
    pebble = await Pebble.startInLab(lab);
    await ssh.addShop();
    writeNodeMirror(join(lab.directory, 'mirror'));
    await lab.sh('host4', `busybox httpd -p 127.0.0.1:8000 -h ${lab.directory}/mirror`);
    ssh.variables = { NESTOR_NODE_MIRROR: 'http://127.0.0.1:8000', CURL_CA_BUNDLE: pebble.rootFile };
    line = await ssh.slowDown('10.0.0.11', [22, 443, 6443]);
  });
  afterAll(async () => {
    await pebble?.destroy();
    await lab?.destroy();
  });

  it('creates a server over a slow line that breaks, and closes its internal ports', async () => {
    const [init] = tutorialCommands('Three commands');
    await line.send('reset 10000000');
    const output = await ssh.sh(`yes | ${init} ${pebble.flags}`);
    expect(output).toMatch(/installs the packages nats-server, nftables, wireguard-tools\n/);
    expect(output).toMatch(/has broken; connecting again.\nCopying .* \(continuing at \d[^]* MiB of .* MiB\n/);
    expect(output).not.toContain('Warning');
    // The upload of the 60 MiB archive has resumed after the broken connection, and has not started over.
    expect((await line.send()).bytesUp).toBeLessThan(67 * 2 ** 20);
    await lab.waitUntilHealthy('host1');
    await expectClosedPort('10.0.0.11');
  });

  it('names the missing DNS record, and serves the site over HTTPS when that exists', async () => {
    const [, addTeam, up] = tutorialCommands('Three commands');
    await onLaptop(addTeam!);
    expect(await ssh.sh(`cd shop; ${up} || echo "exit code $?"`)).toMatch(
      /name www.example.com, type A, value 10.0.0.11[^]*not reachable yet[^]*exit code 3/,
    );
    pebble.setNames({ 'shop.example.com': ['10.0.0.11'], 'www.example.com': ['10.0.0.11'] });
    expect(await onLaptop(up!)).toContain('\nDomain: https://www.example.com\n');
    expect(await onLaptop('curl -fsS https://www.example.com')).toBe('<h1>The shop is open</h1>\n');
  });

  it('releases a second version of the project, and rolls it back', async () => {
    await line.send('roundTripMs=0');
    await line.send('megabitsPerSecond=10000');
    const [edit, up] = tutorialCommands('Release a second version');
    // The ingress leaves small pages uncompressed.
    await onLaptop(`${edit}; seq 1000 >>index.html; ${up}`);
    expect(await onLaptop('curl -fsSi --compressed https://www.example.com')).toMatch(
      /content-encoding: br[^]*Half price/,
    );
    await onLaptop(`${tutorialCommands('Roll back').join('\n')}; echo '<h1>The shop is open</h1>' >index.html`);
    expect(await onLaptop('curl -fsS https://www.example.com')).toContain('The shop is open');
  });

  it('reports a firewall that has been removed', async () => {
    const status = await lab.sh('host1', 'nft delete table inet nestor-firewall; nestor status 2>&1 || true');
    expect(status).toMatch(/firewall.* (is|was) gone/);
  });

  it('accepts acmeEmail alone, since the ingress is on', async () => {
    const script = 'nestor server config set acmeEmail=ops@example.com --ssh root@10.0.0.11';
    expect(await onLaptop(script)).not.toContain('Restarting');
  });

  it("serves the manifests of a team's member over HTTPS", async () => {
    await onLaptop('nestor user add prod --role edit --namespace shop --ssh root@10.0.0.11 >~/member.kubeconfig');
    useKubeconfig = 'export KUBECONFIG=~/member.kubeconfig';
    expect(await followByHand('Deploy')).toContain('<h1>The shop is open</h1>');
    expect(await onLaptop('curl -sI https://shop.example.com')).toMatch(/^strict-transport-security: max-age/im);
  });

  it('has loaded the firewall again meanwhile', async () => {
    await lab.waitUntilHealthy('host1');
    await expectClosedPort('10.0.0.11');
  });

  it('keeps an uploaded image that a Deployment uses', async () => {
    await expect(onLaptop('nestor image rm shop --context prod')).rejects.toThrow('deployment/shop uses');
    expect(await onLaptop('nestor image prune --all --dry-run --context prod')).toMatch(/Kept \S*shop[^]*dry run/);
  });

  // Too slow for every commit. three-machines.spec.ts covers joining servers, ssh.spec.ts joining over SSH, and wireguard.spec.ts encryption.
  onlyInLongRun(() => {
    it('adds two servers, which serve the application with the same certificate', async () => {
      for (const command of tutorialCommands('Add two more servers')) await ssh.sh(`yes | ${command}`);
      await expectClosedPort('10.0.0.12');
      pebble.setNames({ 'shop.example.com': addresses, 'www.example.com': addresses });
      expect(await eventually(visitAll)).toBe('<h1>The shop is open</h1>\n'.repeat(3));
      expect(pebble.counts.certificates).toBe(2);
    });

    it("shows neither a pod's text nor a DNS name on the network", async () => {
      const frames = await captureSwitch(lab, async () => {
        await visitAll();
        const lookUp = `for try in 1 2 3 4 5 6; do busybox nslookup hidden-name.default.svc.cluster.local; done; true`;
        expect(await onLaptop(`kubectl exec deployment/shop -- busybox sh -c '${lookUp}'`)).toContain('NXDOMAIN');
      });
      // TLS sends the public name in plaintext, which shows that the capture works.
      expect(['shop.example.com', 'shop is open', 'hidden-name'].filter((text) => frames.includes(text))).toEqual([
        'shop.example.com',
      ]);
    });

    it('has brokers that keep their routes', () => {
      const log = readFileSync(lab.path('host1', 'server/logs/nats.log'), 'utf8');
      expect(log).toContain('Route connection created');
      expect(log).not.toContain('$SYS');
    });

    it('releases a second version and rolls back, without a failed request', async () => {
      const visitors = addresses.map((address) =>
        lab.start('host4', `exec ${visit(address)}'/?[1-99999]' --no-buffer --rate 10/s`),
      );
      const expectServed = (text: string): Promise<void> =>
        eventually(async () => expect(await visitAll()).toBe(`<h1>${text}</h1>\n`.repeat(3)));
      expect(await followByHand('Release a second version')).toContain('sent 1 of 2 layers');
      await expectServed('Half price today');
      expect(await followByHand('Release a second version')).toContain('has this version already');
      await followByHand('Roll back');
      await expectServed('The shop is open');
      await eventually(async () => expect(await onLaptop('kubectl get pods')).not.toContain('Terminating'));
      for (const visitor of visitors) {
        await visitor.stop();
        expect(new Set(visitor.output.trim().split('\n'))).toEqual(
          new Set(['<h1>The shop is open</h1>', '<h1>Half price today</h1>']),
        );
      }
      await lab.waitUntilHealthy('host2');
    });
  });

  it('serves the Compose project from all servers, and updates it without a failed request', async () => {
    const release = (text: string) =>
      onLaptop(`echo ${text} >index.html; nestor compose up --context prod --namespace shop`);
    const visits = addresses.map((address) => visit(address).replaceAll('shop.example', 'www.example'));
    expect(await release('first')).toContain('https://www.example.com');
    expect(await eventually(() => onLaptop(visits.join('\n')), 60_000)).toBe('first\n'.repeat(visits.length));
    const visitors = visits.map((curl) => lab.start('host4', `exec ${curl}'/?[1-99999]' --no-buffer --rate 10/s`));
    await release('second');
    for (const visitor of visitors) {
      await visitor.stop();
      expect(new Set(visitor.output.trim().split('\n'))).toEqual(new Set(['first', 'second']));
    }
    const run = 'nestor compose run --context prod --namespace shop --rm web busybox cat /www/index.html';
    expect(await onLaptop(`echo unfinished >index.html; ${run}`)).toBe('second\n');
    expect(await onLaptop(run.replace('--rm', '--rm --build'))).toBe('unfinished\n');
  });

  onlyInLongRun(() => {
    it('rolls the project back to its previous upload and restarts it, without a failed request', async () => {
      const compose = (command: string) =>
        onLaptop(`nestor compose --namespace shop ${command.replace(/ |$/, ' --context prod ')}`);
      const visits = addresses.map((address) => visit(address).replaceAll('shop.example', 'www.example'));
      const listPods = () => compose('ps -q');
      const visitors = visits.map((curl) => lab.start('host4', `exec ${curl}'/?[1-99999]' --no-buffer --rate 10/s`));
      await eventually(() => visitors.forEach(({ output }) => expect(output).toContain('second')));
      expect(await onLaptop('cd /; nestor compose -p shop rollback --context prod')).toContain('keeps serving');
      const before = await listPods();
      await compose('restart');
      for (const pod of (await listPods()).trim().split('\n')) expect(before).not.toContain(pod);
      for (const visitor of visitors) {
        await visitor.stop();
        expect(new Set(visitor.output.trim().split('\n'))).toEqual(new Set(['first', 'second']));
      }
      expect(await onLaptop(visits.join('\n'))).toBe('first\n'.repeat(3));
      expect(await compose('run --rm web busybox cat /www/index.html')).toBe('first\n');
      expect(await compose('releases')).toMatch(/\n4 .* up +(web: .*)\n5 .*\n6 .* rollback 4 +\1\n$/);
    });

    it('rolls back replicas, a job and a broken update without a failed request, and keeps a volume', async () => {
      const compose = (command: string, rest = '') => onLaptop(`nestor compose ${command} --context prod ${rest}`);
      const common = { build: '.', image: 'app', stop_grace_period: '1s', user: '0' };
      const shell = (script: string) => ['busybox', 'sh', '-c', script];
      const volumes = ['data:/data'];
      const release = async (text: string, command?: string[], flags = '') => {
        const services = {
          db: { ...common, volumes, restart: 'always' },
          migrate: {
            ...common,
            volumes,
            command: shell('busybox cat /www/index.html >>/data/log; ! test -e /data/bad'),
          },
          web: {
            ...common,
            command,
            deploy: { replicas: 2, update_config: { order: 'stop-first' } },
            depends_on: { migrate: { condition: 'service_completed_successfully' } },
            'x-nestor': { domain: 'www.example.com', port: 8080 },
          },
        };
        await onLaptop(
          `echo ${text} >index.html; echo '${JSON.stringify({ services, volumes: { data: {} } })}' >compose.yaml`,
        );
        return compose('up', flags);
      };
      await release('a');
      const curl = visit(addresses[1]!).replaceAll('shop.example', 'www.example');
      const visitor = lab.start('host4', `exec ${curl}'/?[1-99999]' --no-buffer --rate 50/s`);
      await expect(release('broken', shell('exit 1'))).rejects.toThrow('keeps exiting');
      expect(await compose('rollback')).toContain('to release 7');
      await compose('restart');
      await compose('run', '--rm web busybox true');
      await release('a', undefined, '--no-build');
      await release('b');
      await compose('exec', 'db busybox touch /data/bad');
      for (let attempt = 0; attempt < 2; attempt++)
        await expect(compose('rollback', '7')).rejects.toThrow('web was not started, because it depends on migrate');
      await compose('rollback', '7 --no-jobs');
      expect(await onLaptop(curl)).toBe('a\n');
      await visitor.stop();
      expect(new Set(visitor.output.trim().split('\n'))).toEqual(new Set(['a', 'b']));
      // `run` does not repeat the migration of a release.
      expect(await compose('exec', 'db busybox cat /data/log')).toBe('a\nbroken\na\na\na\nb\na\na\n');
    }, 600_000);

    it('returns a domain to a renamed service only when that listens', async () => {
      const release = (name: string, seconds: number) => {
        const command = ['busybox', 'sh', '-c', `busybox sleep ${seconds}; exec busybox httpd -f -p 8080 -h /www`];
        const route = { domain: 'www.example.com', port: 8080 };
        const service = { build: '.', command, stop_grace_period: '1s', 'x-nestor': route };
        return onLaptop(`echo ${name} >index.html; echo '${JSON.stringify({ services: { [name]: service } })}' >compose.yaml
            nestor compose up --context prod`);
      };
      const curl = visit(addresses[1]!).replaceAll('shop.example', 'www.example');
      await release('web', 8);
      await release('app', 0);
      await eventually(async () => expect(await onLaptop(curl)).toBe('app\n'), 60_000);
      const visitor = lab.start('host4', `exec ${curl}'/?[1-99999]' --no-buffer --rate 50/s`);
      await onLaptop('nestor compose rollback --context prod');
      await visitor.stop();
      expect(new Set(visitor.output.trim().split('\n'))).toEqual(new Set(['app', 'web']));
    }, 600_000);
  });
});
