/** @needs root nats postgres prometheus */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { version } from '#cluster';
import { eventually } from '../../tools/eventually';
import { signInFromLaptop } from '../laptop';
import { ServersLab, START_MS } from '../servers-lab';
import { Receivers, URL_SECRET } from './receivers';

jest.setTimeout(2 * START_MS);

const publicSettings = `ingress=true components.gateway.SERVICE_ACCOUNT_ALGORITHM=RS256 \
  components.ingress.INGRESS_ACCESS_LOG=true components.ingress.INGRESS_USE_PROXY_PROTOCOL=true components.ingress.INGRESS_TRUSTED_PROXIES=10.0.0.12`;

describe('alerts, settings and a worker of one server', () => {
  let lab: ServersLab;
  let receivers: Receivers;
  const sh = (command: string): Promise<string> => lab.sh('host1', command);
  const status = (): Promise<string> => sh('nestor status 2>&1 || true');

  beforeAll(async () => {
    lab = await ServersLab.create(2);
    receivers = new Receivers(lab, 'host2');
    receivers.startAlertmanager();
    await lab.init('host1', receivers.initFlags(1));
    await sh(`kubectl run web --image web --overrides '{"spec":{"nodeSelector":{"disk":"ssd"}}}'
      kubectl create -f - <<END
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: { name: v1.example.com }
spec: { group: example.com, version: v1, groupPriorityMinimum: 1, versionPriority: 1, service: { namespace: default, name: gone } }
END`);
  });
  afterAll(() => lab?.destroy());

  it('reports a receiver that is down without its URL, and sends each problem once when it is up', async () => {
    await eventually(async () => {
      const output = await status();
      expect(output).toMatch(/cannot send to the URL in alertUrlFile\.\n +error: .*ECONNREFUSED.*\n +next: /);
      expect(output + lab.logs()).not.toContain(URL_SECRET);
    }, START_MS);
    await receivers.startWebhook();
    await Promise.all([
      receivers.expectOnce(/^PROBLEM: apiservice\/v1.example.com: The aggregated API is unavailable.* Next: Repair /),
      receivers.expectOnce(/^PROBLEM: pod\/web in default: .* Next: .* run nestor why pod\/web -n default\. /),
    ]);
  });

  it('refuses a setting that the cluster cannot take, and changes nothing', async () => {
    const before = readFileSync(lab.path('host1', 'cluster.yaml'), 'utf8');
    await expect(sh('nestor server config set logLevel=info serviceCidr=10.7.0.0/16')).rejects.toThrow(
      /nothing was changed:\n {2}host1: serviceCidr cannot be changed/,
    );
    expect(readFileSync(lab.path('host1', 'cluster.yaml'), 'utf8')).toBe(before);
  });

  it('changes the receiver to Alertmanager, where an alert fires and is resolved', async () => {
    // The last test then needs no restart of its own.
    await sh(`nestor server config set alertUrlFile=${receivers.alertmanagerFile} ${publicSettings}`);
    await eventually(async () => expect(await receivers.firing()).toContain('apis/v1.example.com'), START_MS);
    await sh('kubectl delete apiservice v1.example.com');
    await eventually(async () => expect(await receivers.firing()).not.toContain('apis/v1.example.com'), START_MS);
  });

  it('installs a worker with a label and a taint as a unit, upgrades it, and removes it', async () => {
    const copy = join(lab.directory, 'installation');
    await sh(`mkdir ${copy}; cp -a bin dist ${copy}; ln -s "$PWD/node_modules" ${copy}
      sed 's/"version": "${version}"/"version": "0.0.1"/' package.json >${copy}/package.json`);
    const command = (await sh('nestor token create')).trim();
    // All simulated machines share /etc.
    await lab.sh('host2', 'mount --mkdir -t tmpfs tmpfs /etc/needrestart; mkdir /etc/needrestart/conf.d');
    const flags = '--systemd --node-label disk=ssd --node-taint team=db:NoSchedule';
    await lab.sh('host2', `NESTOR_TIMEOUT_FACTOR=2 ${copy}/bin/${command} ${flags}`);
    const readLease = 'kubectl get lease host2 -n kube-node-lease -o jsonpath={.spec.leaseDurationSeconds}';
    expect(await eventually(() => sh(readLease))).toBe('20');
    const printIgnored = `perl -e 'do "/etc/needrestart/conf.d/nestor.conf"; print @{$nrconf{blacklist}}'`;
    expect(await lab.sh('host2', printIgnored)).toContain('/memfd:launcher');
    expect(await sh('kubectl get nodes -l disk=ssd -o jsonpath={..taints[*].key}')).toContain('team');
    await eventually(async () =>
      expect(await status()).toMatch(/^host2 .* worker +ready +0\.0\.1 [^]*step: .*: nestor upgrade/m),
    );

    const output = await sh(`cp package.json ${copy}; nestor upgrade`);
    expect(output.match(/.* is healthy.*/g)).toEqual([`host2 is healthy, and runs ${version}.`]);
    await lab.sh('host2', 'systemctl stop nestor-worker; nestor node reset');
    expect(await lab.sh('host2', 'find /etc/systemd/system /etc/needrestart /run/tmpfiles.d -type f')).toBe('');
  });

  it('encrypts Secrets in the store', async () => {
    await sh('kubectl create secret generic db --from-literal password=swordfish');
    const found = await sh(`grep -rahoE 'k8s:enc:aesgcm|${btoa('swordfish')}' /var/lib/nestor/store/wal | sort -u`);
    expect(found).toBe('k8s:enc:aesgcm\n');
  });

  it("opens the dashboard on a laptop with an RS256 token, and logs a load balancer's client", async () => {
    const request = 'PROXY TCP4 192.0.2.7 10.0.0.12 4711 80\\r\\nGET /cart HTTP/1.0\\r\\n\\r\\n';
    await lab.sh('host2', `printf '${request}' | curl -sS telnet://10.0.0.11:80`);
    const kubeconfig = await sh('nestor user add ann --role cluster-admin');
    expect(kubeconfig).toContain(btoa('{"alg":"RS256",'));
    expect(await signInFromLaptop(lab, 'host2', kubeconfig)).toContain('nestor-users:ann');
    const search = 'nestor logs -n kube-system -w ingress status:404 client:192.0.2.7';
    await eventually(async () => expect(await sh(search)).toContain('"path":"/cart"'), START_MS);
  });
});
