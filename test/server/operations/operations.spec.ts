import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { version } from '#cluster';
import { eventually } from '../../tools/eventually';
import { describeWith } from '../../tools/requirements';
import { ServersLab, START_MS } from '../servers-lab';
import { Receivers, URL_SECRET } from './receivers';

jest.setTimeout(2 * START_MS);

describeWith(['nats', 'root', 'ip', 'prometheus'], 'alerts, settings and a worker of one server', () => {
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
      expect(output).toMatch(/cannot send to the URL in alertUrlFile: .*ECONNREFUSED\. Next: /);
      expect(output + lab.logs()).not.toContain(URL_SECRET);
    }, START_MS);
    await receivers.startWebhook();
    await Promise.all([
      receivers.expectOnce(/^PROBLEM: the API v1.example.com .* Next: run nestor why apiservice\/v1.example.com$/),
      receivers.expectOnce(/^PROBLEM: pod\/web in default: .* Next: run nestor why pod\/web -n default$/),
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
    await sh(`nestor server config set alertUrlFile=${receivers.alertmanagerFile}`);
    await eventually(async () => expect(await receivers.firing()).toContain('apis/v1.example.com'), START_MS);
    await sh('kubectl delete apiservice v1.example.com');
    await eventually(async () => expect(await receivers.firing()).not.toContain('apis/v1.example.com'), START_MS);
  });

  it('installs a worker with a label and a taint as a unit, upgrades it, and removes it', async () => {
    const copy = join(lab.directory, 'installation');
    await sh(`mkdir ${copy}; cp -a bin dist ${copy}; ln -s "$PWD/node_modules" ${copy}
      sed 's/"version": "${version}"/"version": "0.0.1"/' package.json >${copy}/package.json`);
    const command = (await sh('nestor token create')).trim();
    await lab.sh('host2', `${copy}/bin/${command} --systemd --node-label disk=ssd --node-taint team=db:NoSchedule`);
    expect(await sh('kubectl get nodes -l disk=ssd -o jsonpath={..taints[*].key}')).toContain('team');
    await eventually(async () =>
      expect(await status()).toMatch(/^host2 .* worker +ready +0\.0\.1 [^]*run nestor upgrade/m),
    );

    const output = await sh(`cp package.json ${copy}; nestor upgrade`);
    expect(output.match(/.* is healthy.*/g)).toEqual([`host2 is healthy, and runs ${version}.`]);
    await lab.sh('host2', 'systemctl stop nestor-worker; nestor node reset');
    expect(await lab.sh('host2', 'ls /etc/systemd/system')).toBe('');
  });
});
