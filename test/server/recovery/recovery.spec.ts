/** @needs root nats */
import { readFileSync } from 'node:fs';
import { eventually } from '../../tools/eventually';
import { ServersLab, START_MS } from '../servers-lab';

jest.setTimeout(2 * START_MS);

// Two servers are the smallest cluster that can lose its majority. runbooks.long.ts has three, with pods.
describe('nestor server recover and repair', () => {
  let lab: ServersLab;
  afterAll(() => lab?.destroy());

  it('makes the survivor a cluster, which the other server rejoins at a new address', async () => {
    lab = await ServersLab.create(2);
    await lab.formCluster('--runtime fake');
    await expect(lab.sh('host1', 'nestor server recover --yes')).rejects.toThrow('a majority of the servers responds');
    await lab.sh('host2', 'kubectl create secret generic before');
    await lab.crash('host2');
    await lab.boot('host2');
    const identity = readFileSync(lab.path('host1', 'server/server.json'), 'utf8');
    await expect(lab.sh('host1', 'nestor server recover')).rejects.toThrow(/What may be lost[^]*not confirmed/);
    expect(await lab.sh('host1', 'nestor server recover --yes --dry-run')).toMatch(/It drops:\n  host2[^]*dry run/);
    expect(readFileSync(lab.path('host1', 'server/server.json'), 'utf8')).toBe(identity);

    const recovery = lab.start('host1', 'exec nestor server recover --yes --foreground');
    await recovery.printed(/kept the old store/);
    await eventually(() => lab.sh('host1', 'kubectl create secret generic after'), START_MS);
    // The node controller has another message, and takes 50 s.
    await eventually(async () =>
      expect(await lab.sh('host1', 'kubectl get node host2 -o yaml')).toContain('it has not reported since'),
    );
    const former = lab.start('host2', 'exec nestor server run');
    await former.printed(/has stood down.*nestor server repair/);
    expect(await lab.sh('host2', 'ss -Hltn sport != 9345')).toBe('');

    await former.stop();
    await lab.setAddress('host2', '10.0.0.22');
    await expect(lab.sh('host2', 'nestor server run')).rejects.toThrow('nestor server repair --address');
    expect(await lab.sh('host2', 'nestor server repair --address 10.0.0.22 --dry-run')).toMatch(/given up[^]*dry run/);
    expect(readFileSync(lab.path('host2', 'server/server.json'), 'utf8')).toContain('"isSuperseded":true');
    await lab.sh('host2', 'nestor server repair --address 10.0.0.22');
    await recovery.printed(/host1 is ready/);
    await lab.sh('host2', 'kubectl get secret before after');
    await lab.waitUntilHealthy('host1');
  });
});
