/** @needs root nats */
import { readFileSync } from 'node:fs';
import { eventually } from '../../tools/eventually';
import { ServersLab, START_MS } from '../servers-lab';
import { Receivers } from './receivers';

const servers = ['host1', 'host2', 'host3'];

jest.setTimeout(3 * START_MS);

describe('three servers', () => {
  let lab: ServersLab;
  let receivers: Receivers;
  const sh = (command: string): Promise<string> => lab.sh('host1', command);
  const files = (): string[] => servers.map((host) => readFileSync(lab.path(host, 'cluster.yaml'), 'utf8'));

  beforeAll(async () => {
    lab = await ServersLab.create(4);
    receivers = new Receivers(lab, 'host4');
    await receivers.startWebhook();
    await lab.formCluster(receivers.initFlags(5), servers);
    await lab.waitUntilHealthy('host1');
  });
  afterAll(() => lab?.destroy());

  it('report a setting that differs, and change it without a restart', async () => {
    await lab.sh('host2', 'echo "backupRetention: 3" >>/var/lib/nestor/cluster.yaml');
    await lab.waitForProblem('host1', { id: 'settings-differ', params: { groups: '(host1, host3), (host2)' } });
    expect(await sh('nestor server config set backupRetention=5')).not.toContain('Restarting');
    await lab.waitUntilHealthy('host1');
  });

  it('undo a setting with which one server is not healthy', async () => {
    const before = files();
    const blocker = lab.start('host3', `exec node -e 'net.createServer().listen(80, () => console.log("listening"))'`);
    await blocker.printed(/listening/);
    await expect(sh('nestor server config set ingress=true --timeout 60s')).rejects.toThrow(
      /stopped at host3[^]*ingress is not ready[^]*was undone on all servers/,
    );
    expect(files()).toEqual(before);
    await lab.waitUntilHealthy('host1');
    expect(await sh('nestor status')).not.toContain('ingress');
  });

  it('complete a change whose command was killed', async () => {
    const command = 'exec nestor server config set components.gateway.EVENT_TTL=2h';
    const killed = lab.start('host1', command);
    await killed.printed(/is healthy/);
    await killed.stop('SIGKILL');
    // Until its lock expires, the command counts as running.
    await lab.waitForProblem('host1', { id: 'rolling-restart-running' });
    await lab.waitForProblem('host1', { id: 'settings-change-unfinished' });
    await sh(command);
    for (const text of files()) expect(text).toContain('EVENT_TTL: 2h');
    await lab.waitUntilHealthy('host1');
  });

  it('send each alert once while they lose the sender and the majority', async () => {
    await sh(`kubectl run web --image web --overrides '{"spec":{"nodeSelector":{"disk":"ssd"}}}'`);
    await receivers.expectOnce(/^PROBLEM: pod\/web/);
    const sender = await eventually(
      async () => /(\w+) sends the alerts/.exec(await sh('nestor status'))![1]!,
      START_MS,
    );
    const lost = [sender, servers.find((host) => host !== sender)!];
    for (const host of lost) await lab.crash(host);
    await receivers.expectOnce(/^PROBLEM: component\/store: The store has lost its majority.*nestor server recover/);
    for (const host of lost) {
      await lab.boot(host);
      lab.startServer(host);
    }
    await receivers.expectOnce(/^RESOLVED: component\/store: The store has lost its majority/);
    expect(receivers.lines(/pod\/web/)).toHaveLength(1);
  });
});
