/** @needs root nats busybox pebble postgres */
import { writeFileSync } from 'node:fs';
import { Random } from '#testing';
import { eventually } from '../../tools/eventually';
import { Pebble } from '../../tools/pebble';
import { isLong, lengthFactor, onlyInLongRun, seed } from '../../tools/run-settings';
import { signInFromLaptop } from '../laptop';
import { ServersLab, START_MS } from '../servers-lab';
import { carelessActions, composeScript } from './careless-actions';
import { describeForeignClaims } from './foreign-claims';
import { inheritedImages } from './inherited-images';
import { reusedNamespace } from './reused-names';
import { type Step, type TwoTeams } from './step';

const steps: readonly Step[] = [inheritedImages, reusedNamespace];

/** The cause of each refusal, with its way out. */
const refusals = [
  /belongs to the team shop; choose another host/,
  /not in a domain of the team blog; .* nestor team set blog --domain/,
  /may not serve all hosts; name a host/,
  /priority class \S+ remove priorityClassName/,
  /10.0.0.11.*; remove .* type LoadBalancer/,
  /port \d+\/TCP of the machine is used by .*; publish another port/,
  /shop already publishes port 7000\/TCP; choose another port/,
  // Two LoadBalancer Services of one team use the same port: the API accepts the second, but it stays pending.
  /port \d+\/TCP is used by the load balancer of blog\/\S+; choose other ports/,
  /PodSecurity.*(hostPort|hostPath|hostNetwork|privileged).*remove/is,
  /exceeded quota: nestor-team.*nestor team set/,
  // Upstream's validation comes first for this port.
  /may not expose port 10250 externally since it is used by kubelet/,
];

/** It is within a team's domain. */
const dashboard = 'admin.blog.example.com';
const sites = ['shop', 'blog'].flatMap((team) =>
  ['', 'www.', 'm.', `${team}-mark.`].map((start) => `${start}${team}.example.com`),
);
const names = Object.fromEntries([...sites, dashboard].map((name) => [name, ['10.0.0.11']]));

jest.setTimeout((isLong ? 4 * lengthFactor : 2) * START_MS);

describe('two teams on one server', () => {
  let lab: ServersLab;
  let pebble: Pebble;
  const asMember = (team: string, script: string): string =>
    `cd ${lab.directory}/${team}; export TEAM=${team} KUBECONFIG=$PWD/kubeconfig\n${script}`;
  const member = (team: string, script: string): Promise<string> => lab.sh('host2', asMember(team, script));
  const curl = (host: string): string =>
    `curl -fsS -m 20 --cacert ${pebble.rootFile} --resolve ${host}:443:10.0.0.11 https://${host}/index.html`;
  const browse = (rest: string, host = 'host2'): Promise<string> =>
    lab.sh(host, `curl -sS -m 60 --cacert ${pebble.rootFile} ${rest}`);
  const connect = (team: string, address: string): Promise<string> =>
    member(team, `kubectl exec deployment/web -- /bin/busybox nc -w 2 ${address} -e /bin/busybox true`);

  /** Adds a team with one member, who uploads its image. */
  async function addTeam(team: string): Promise<void> {
    await lab.sh(
      'host1',
      `nestor team add ${team} --domain ${team}.example.com --storage 50Gi; mkdir ${lab.directory}/${team}
         nestor user add ${team} --role edit --namespace ${team} --server https://10.0.0.11:6443 >${lab.directory}/${team}/kubeconfig`,
    );
    await member(
      team,
      `mkdir bin www; cp "$(which busybox)" bin; echo ${team} >www/index.html
         mkdir www/cgi-bin; printf '#!/bin/busybox sh\\nsize=$(/bin/busybox wc -c); echo "\\r"; echo $size' >www/cgi-bin/size
         printf '#!/bin/busybox sh\\necho "\\r"; echo $REMOTE_ADDR' >www/cgi-bin/client; chmod +x www/cgi-bin/*
         tar -c bin www | nestor image import - local.test/web --context ${team}`,
    );
  }

  beforeAll(async () => {
    lab = await ServersLab.create(2);
    pebble = await Pebble.startInLab(lab);
    pebble.setNames(names);
    lab.start('host1', 'mkdir /run/ssh; echo ssh >/run/ssh/index.html; exec busybox httpd -f -p 22 -h /run/ssh');
    await lab.init(
      'host1',
      `--runtime native --logs --ingress --acme-email ops@example.com ${pebble.flags} --dashboard-domain ${dashboard}`,
    );
    const shopServices = {
      db: { volumes: ['data:/data'] },
      mail: { ports: ['7000:8080', '7001:8080'], 'x-nestor': { public: [7000] } },
    };
    const setUp = async (team: string): Promise<void> => {
      await addTeam(team);
      const site = `${team}.example.com`;
      const web = { 'x-nestor': { domain: [site, `m.${site}`], redirect_from: `www.${site}`, port: 8080 } };
      await member(team, composeScript({ web, ...(team === 'shop' && shopServices) }));
      for (const host of [site, `m.${site}`, `www.${site}`])
        await eventually(() => lab.sh('host2', curl(host)), 60_000);
    };
    await Promise.all(['shop', 'blog'].map(setUp));
  });
  afterAll(async () => {
    await pebble?.destroy();
    await lab?.destroy();
  });

  it('serves each domain of a service, redirects from www, and lets an upload through', async () => {
    expect(await browse('https://m.shop.example.com')).toBe('shop\n');
    expect(
      await browse(`-o /dev/null -w '%{http_code} %{redirect_url}' 'https://www.shop.example.com/a%20b?c=d'`),
    ).toBe('308 https://shop.example.com/a%20b?c=d');
    await member('shop', 'head -c 3000000 /dev/zero >photo');
    expect(await browse(`--data-binary @${lab.directory}/shop/photo https://shop.example.com/cgi-bin/size`)).toBe(
      '3000000\n',
    );
  });

  it('tells a member which DNS record a site lacks, and gets the certificate as soon as it is right', async () => {
    const host = 'wiki.example.com';
    await addTeam('wiki');
    const up = (addresses: string[]): Promise<string> => {
      pebble.setNames({ ...names, [host]: addresses });
      const script = composeScript({ web: { 'x-nestor': { domain: host, port: 8080 } } });
      return member('wiki', `${script} 2>&1 || echo "exit code $?"`);
    };

    const missing = await up([]);
    expect(missing).toContain('exit code 3');
    expect(missing).toContain(`create the record: name ${host}, type A, value 10.0.0.11.`);
    expect(missing).toContain(`Domain: https://${host} (not reachable yet)`);
    expect(missing).toContain('get the certificate with: nestor compose up --namespace wiki --context wiki');
    expect(await up(['10.0.0.12'])).toContain(
      `The A record of ${host} has 10.0.0.12, but the cluster is at 10.0.0.11.`,
    );

    // The controller's pause grows with each failure.
    const pause = JSON.stringify({ status: { failure: { retryAt: '2100-01-01T00:00:00Z' } } });
    await lab.sh('host1', `kubectl patch acmecertificate wiki.web-tls --type merge -p '${pause}'`);
    const issued = await up(['10.0.0.11']);
    expect(issued).not.toContain('exit code');
    expect(issued).toContain(`Got a certificate for ${host}`);
    expect(issued).toContain(`Domain: https://${host}\n`);
    expect(await browse(`https://${host}`)).toBe('wiki\n');

    expect(await up(['10.0.0.11', '2001:db8::1'])).toContain(`${host} also has an AAAA record with 2001:db8::1`);
    expect(await up([])).toContain('exit code 1');

    // The member's machine can neither resolve nor reach the domain.
    const blind = (keys: object): Promise<string> => {
      const script = composeScript({ web: { 'x-nestor': { domain: host, port: 8080 }, ...keys } });
      writeFileSync(`${lab.directory}/wiki/up.sh`, `mount --bind /dev/null /etc/hosts; ${script} --wait-timeout 12`);
      return member('wiki', 'unshare --mount sh up.sh 2>&1 || echo "exit code $?"');
    };
    pebble.setNames({ ...names, [host]: ['10.0.0.11'] });
    await lab.sh(
      'host2',
      `nft 'add table ip blind; add chain ip blind out { type filter hook output priority 0; }; add rule ip blind out tcp dport 443 reject'`,
    );
    try {
      expect(await blind({})).toMatch(/Domain: https:\/\/wiki.example.com\n(?![^]*exit code)/);
      const deaf = {
        command: ['/bin/busybox', 'sleep', '999'],
        healthcheck: { test: ['CMD', '/bin/busybox', 'true'], interval: '1s' },
      };
      expect(await blind(deaf)).toMatch(/does not respond: a request gets the status 502[^]*exit code 1/);
    } finally {
      await lab.sh('host2', 'nft delete table ip blind');
    }
    await lab.sh('host1', 'nestor team remove wiki; kubectl delete namespace wiki --timeout 120s');
  });

  it("opens only the marked port, shows its service the client's address, and reports a port without a mark", async () => {
    const listProblems = (): Promise<string> => member('shop', 'nestor status --context shop 2>&1 || true');
    expect(await browse('http://10.0.0.11:7000/cgi-bin/client')).toContain('10.0.0.12');
    await expect(browse('http://10.0.0.11:7001')).rejects.toThrow('curl: (7)');
    expect(await member('shop', 'nestor compose -p site ps --context shop --namespace shop')).not.toContain('7001');

    // Earlier versions have written no such annotation.
    const annotate = (value: string) =>
      member('shop', `kubectl annotate service mail-published compose.nestor.dev/public-ports${value}`);
    await annotate('-');
    await eventually(
      async () => expect(await listProblems()).toContain('mail is open to everybody at 7000/tcp'),
      20_000,
    );
    await annotate('=7000/tcp');
  });

  it.each([
    [{ domain: ['blog.example.com', 'm.shop.example.com'] }, 'belongs to the team shop'],
    [{ domain: 'blog.example.com', redirect_from: dashboard }, 'belongs to the dashboard'],
  ])('refuses %j, and changes nothing', async (keys, cause) => {
    await eventually(() => browse(`-f https://${dashboard}/healthz`), START_MS);
    await expect(member('blog', composeScript({ web: { 'x-nestor': { ...keys, port: 8080 } } }))).rejects.toThrow(
      cause,
    );
    expect(await browse('https://m.blog.example.com')).toBe('blog\n');
  });

  describe("the dashboard's domain", () => {
    const origin = `https://${dashboard}`;
    beforeAll(() => eventually(() => browse(`-f ${origin}/healthz`), START_MS));

    it('signs a member in, and passes watches and WebSockets', async () => {
      const link = await member(
        'shop',
        `NODE_EXTRA_CA_CERTS=${pebble.rootFile} timeout 60 nestor dashboard --context shop --url`,
      );
      const [page, code] = link.trim().split('#code=');
      expect(page).toBe(`${origin}/login`);
      const session = `-H 'Origin: ${origin}' -b ${lab.directory}/cookies -c ${lab.directory}/cookies`;
      expect(await browse(`${session} --json '{"code":"${code}"}' ${origin}/api/session`)).toContain(
        'nestor-users:shop',
      );
      const upgrade = `--http1.1 -H 'Connection: Upgrade' -H 'Upgrade: websocket' -H 'Sec-WebSocket-Version: 13' -H 'Sec-WebSocket-Key: ${btoa('0123456789abcdef')}'`;
      for (const [flags, status] of [
        ['', 'HTTP/2 200'],
        [upgrade, 'HTTP/1.1 101'],
      ]) {
        const url = `${origin}/kubernetes/api/v1/namespaces/shop/pods?watch=true`;
        const watch = lab.start('host2', `exec curl -sSiN --cacert ${pebble.rootFile} ${session} ${flags} '${url}'`);
        await watch.printed(/ADDED/);
        expect(watch.output).toContain(status);
        await watch.stop('SIGINT');
      }
    });

    it('forwards a port for a laptop that cannot use the domain', async () => {
      // Its user does not trust Pebble's certificates.
      expect(await signInFromLaptop(lab, 'host2', await member('shop', 'cat kubeconfig'))).toContain(
        'nestor-users:shop',
      );
    });

    it("limits failed sign-ins by the browser's address, which only the ingress may report", async () => {
      await lab.sh('host2', 'ip address add 10.0.0.99/32 dev lo');
      const attempt = (flags: string) =>
        browse(`${flags} -o /dev/null -w '%{http_code}' --json '{"code":"wrong"}' ${origin}/api/session`);
      for (let count = 0; count < 10; count++) expect(await attempt('--interface 10.0.0.99')).toBe('401');
      expect(await attempt(`--interface 10.0.0.99 -H 'X-Real-IP: 10.0.0.98'`)).toBe('429');
      expect(await attempt('')).toBe('401');
      await expect(browse('-k https://10.0.0.11:10262/healthz')).rejects.toThrow(/curl: \((35|52|55|56)\)/);
    });

    it.each([
      ['shop.example.com', 'shop/web-domain serves shop.example.com'],
      [origin, 'must be a domain'],
    ])('cannot become %s', async (domain, cause) => {
      await expect(lab.sh('host1', `nestor server config set dashboardDomain=${domain}`)).rejects.toThrow(cause);
    });
  });

  it("keeps a team's database from the other team, even if a member allows all traffic", async () => {
    const policy = {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata: { name: 'all' },
      spec: { podSelector: {}, ingress: [{}] },
    };
    await member('shop', `echo '${JSON.stringify(policy)}' | kubectl apply -f -`);
    await connect('shop', 'db 8080');
    await connect('blog', 'mail.shop.svc.cluster.local 8080');
    await expect(connect('blog', 'db.shop.svc.cluster.local 8080')).rejects.toThrow('timed out');

    const extra = { ...policy, metadata: { name: 'extra', labels: { 'nestor.dev/team-policy': 'extra' } } };
    await lab.sh('host1', `echo '${JSON.stringify(extra)}' | kubectl -n shop apply -f -`);
    await eventually(() => connect('blog', 'db.shop.svc.cluster.local 8080'));
    await lab.sh('host1', 'kubectl -n shop delete networkpolicy all extra');
  });

  it("gives no unused host of a team to another namespace's default backend", async () => {
    const status = (host: string): Promise<string> =>
      lab.sh('host2', `curl -s -o /dev/null -w '%{http_code}' -H 'Host: ${host}' 10.0.0.11`);
    await lab.sh('host1', 'kubectl create ingress all --default-backend missing:80');
    await eventually(async () => expect(await status('other.test')).toBe('503'));
    expect(await status('new.shop.example.com')).toBe('404');
    await lab.sh('host1', 'kubectl delete ingress all');
  });

  it.each([22, 443, 7000])(
    'refuses the host port %d in a namespace that is no team, before a deployment changes anything',
    async (port) => {
      const overrides = {
        spec: { containers: [{ name: 'web', image: 'web', ports: [{ containerPort: 80, hostPort: port }] }] },
      };
      const dryRun = lab.sh(
        'host1',
        `kubectl run web --image web --dry-run=server --overrides '${JSON.stringify(overrides)}'`,
      );
      await expect(dryRun).rejects.toThrow(`port ${port}/TCP of the machine is used`);
    },
  );

  it('tells a member the status as far as the role sees it', async () => {
    expect(await member('shop', 'nestor status --kubeconfig $KUBECONFIG')).toMatch(/no problem\.\nYour role sees only/);
  });

  it("lets a member retry only the team's certificates", async () => {
    expect(await member('blog', 'kubectl delete acmecertificate blog.web-tls')).toContain('deleted');
    await expect(member('blog', 'kubectl delete acmecertificate shop.web-tls')).rejects.toThrow('Forbidden');
  });

  describe("without harm to shop's site, data and certificate", () => {
    const visit = (): Promise<string> =>
      lab.sh('host2', `curl -fsS -m 20 10.0.0.11:22 10.0.0.11:7000; ${curl('shop.example.com')} -w '%{certs}'`);
    const inspect = (): Promise<string> =>
      member(
        'shop',
        `kubectl exec deployment/db -- /bin/busybox cat /data/table; kubectl get pods -o jsonpath='{..containerID}'`,
      );
    const signIn: TwoTeams['signIn'] = async (team) => {
      const origin = `https://${dashboard}`;
      const cookies = `${lab.directory}/${team}/cookies`;
      const token = await member(team, `kubectl config view --raw -o jsonpath='{.users[0].user.token}'`);
      await browse(`-f -H 'Origin: ${origin}' -c ${cookies} --json '{"token":"${token}"}' ${origin}/api/session`);
      return (path) => browse(`-f -b ${cookies} '${origin}${path}'`);
    };
    let site: string;
    let data: string;

    beforeAll(async () => {
      await eventually(() => browse(`-f https://${dashboard}/healthz`), START_MS);
      await member('shop', `kubectl exec deployment/db -- /bin/busybox sh -c 'echo orders >/data/table'`);
      site = await visit();
      data = await inspect();
      expect(site).toMatch(/^ssh\nshop\nshop\n.*BEGIN CERTIFICATE/s);
      expect(data).toMatch(/^orders\n./);
    });

    describeForeignClaims({ administrator: (script) => lab.sh('host1', script), member });

    it.each(new Random(seed).shuffled(steps).map((step) => [step.name, step] as const))('%s', async (_, step) => {
      const admin = (script: string): Promise<string> => lab.sh('host1', script);
      await step.run({ lab, random: new Random(seed), admin, member, signIn });
      expect([await inspect(), await visit()]).toEqual([data, site]);
    });

    onlyInLongRun(() => {
      it('accepts or explains whatever the other team deploys', async () => {
        const outcomes = new Set<string>();
        const unexplained: string[] = [];
        for (const action of await carelessActions(seed, 25 * lengthFactor)) {
          const command = lab.start('host2', asMember('blog', action));
          const isRefused = (await command.exitCode) !== 0;
          outcomes.add(isRefused ? 'refused' : 'accepted');
          if (isRefused && !refusals.some((refusal) => refusal.test(command.output)))
            unexplained.push(`${action}\n${command.output}`);
          expect({ action, site: await visit() }).toEqual({ action, site });
        }
        expect(unexplained).toEqual([]);
        expect(outcomes).toEqual(new Set(['accepted', 'refused']));
        expect([await inspect(), await visit()]).toEqual([data, site]);
      });
    });
  });
});
