/** @needs much-cpu */
import { eventually } from '../../tools/eventually';
import { Pebble } from '../../tools/pebble';
import { describeWith } from '../../tools/requirements';
import { isLong, seed } from '../../tools/run-settings';
import { ServersLab, START_MS } from '../servers-lab';
import { carelessActions, composeScript } from './careless-actions';

/** The cause of each refusal, with its way out. */
const refusals = [
  /belongs to the team shop; choose another host/,
  /not in a domain of the team blog; .* nestor team set blog --domain/,
  /may not serve all hosts; name a host/,
  /priority class \S+ remove priorityClassName/,
  /10.0.0.11.*; remove .* type LoadBalancer/,
  /port \d+\/TCP of the machine is used by .*; publish another port/,
  /shop already publishes port 7000\/TCP; choose another port/,
  /PodSecurity.*(hostPort|hostPath|hostNetwork|privileged).*remove/is,
  /exceeded quota: nestor-team.*nestor team set/,
  // Upstream's validation comes first for this port.
  /may not expose port 10250 externally since it is used by kubelet/,
];

jest.setTimeout((isLong ? 6 : 2) * START_MS);

describeWith(['nats', 'root', 'nft', 'ip', 'busybox', 'pebble'], 'two teams on one server', () => {
  let lab: ServersLab;
  let pebble: Pebble;
  const asMember = (team: string, script: string): string =>
    `cd ${lab.directory}/${team}; export TEAM=${team} KUBECONFIG=$PWD/kubeconfig\n${script}`;
  const member = (team: string, script: string): Promise<string> => lab.sh('host2', asMember(team, script));
  const curl = (host: string): string =>
    `curl -fsS -m 20 --cacert ${pebble.rootFile} --resolve ${host}:443:10.0.0.11 https://${host}/index.html`;
  const connect = (team: string, address: string): Promise<string> =>
    member(team, `kubectl exec deployment/web -- /bin/busybox nc -w 2 ${address} -e /bin/busybox true`);

  beforeAll(async () => {
    lab = await ServersLab.create(2);
    pebble = await Pebble.startInLab(lab);
    pebble.setNames({ 'shop.example.com': ['10.0.0.11'], 'blog.example.com': ['10.0.0.11'] });
    lab.start('host1', 'mkdir /run/ssh; echo ssh >/run/ssh/index.html; exec busybox httpd -f -p 22 -h /run/ssh');
    await lab.init('host1', `--runtime native --ingress --acme-email ops@example.com ${pebble.flags}`);
    const shopServices = { db: { volumes: ['data:/data'] }, mail: { ports: ['7000:8080'] } };
    const setUp = async (team: string): Promise<void> => {
      await lab.sh(
        'host1',
        `nestor team add ${team} --domain ${team}.example.com --storage 50Gi; mkdir ${lab.directory}/${team}
         nestor user add ${team} --role edit --namespace ${team} --server https://10.0.0.11:6443 >${lab.directory}/${team}/kubeconfig`,
      );
      const web = { 'x-nestor': { domain: `${team}.example.com`, port: 8080 } };
      await member(
        team,
        `mkdir bin www; cp "$(which busybox)" bin; echo ${team} >www/index.html
         tar -c bin www | nestor image import - local.test/web --context ${team}
         ${composeScript({ web, ...(team === 'shop' && shopServices) })}`,
      );
      await eventually(() => lab.sh('host2', curl(`${team}.example.com`)), 60_000);
    };
    await Promise.all(['shop', 'blog'].map(setUp));
  });
  afterAll(async () => {
    await pebble?.destroy();
    await lab?.destroy();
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

  it("lets a member retry only the team's certificates", async () => {
    expect(await member('blog', 'kubectl delete acmecertificate blog.web-tls')).toContain('deleted');
    await expect(member('blog', 'kubectl delete acmecertificate shop.web-tls')).rejects.toThrow('Forbidden');
  });

  it("keeps one team's site, data and certificate, whatever the other deploys", async () => {
    await member('shop', `kubectl exec deployment/db -- /bin/busybox sh -c 'echo orders >/data/table'`);
    const visit = (): Promise<string> =>
      lab.sh('host2', `curl -fsS -m 20 10.0.0.11:22 10.0.0.11:7000; ${curl('shop.example.com')} -w '%{certs}'`);
    const inspect = (): Promise<string> =>
      member(
        'shop',
        `kubectl exec deployment/db -- /bin/busybox cat /data/table; kubectl get pods -o jsonpath='{..containerID}'`,
      );
    const [site, data] = [await visit(), await inspect()];
    expect(site).toMatch(/^ssh\nshop\nshop\n.*BEGIN CERTIFICATE/s);
    expect(data).toMatch(/^orders\n./);

    const outcomes = new Set<string>();
    const unexplained: string[] = [];
    for (const action of carelessActions(seed, isLong ? 60 : 10)) {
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
