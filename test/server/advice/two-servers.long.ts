/** @needs root nats btrfs */
import { expectAdviceWorks } from '../../tools/advice';
import { ServersLab, START_MS } from '../servers-lab';
import { ADVICE_MS, installServers, ServerUser } from './server-user';

jest.setTimeout(2 * START_MS);

const limitMs = ADVICE_MS;

describe('the advice of two servers', () => {
  let lab: ServersLab;
  let root: ServerUser;
  const sh = (command: string): Promise<string> => lab.sh('host1', command);

  beforeAll(async () => {
    lab = await ServersLab.create(2);
    await installServers(lab, lab.hosts, '--runtime native --replicated-volumes 1Gi');
    root = new ServerUser(lab, 'host1');
  });
  afterAll(() => lab?.destroy());

  it('enlarges the pools if only one has room for a volume', async () => {
    await lab.sh('host2', 'sed -i s/1Gi/2Gi/ /var/lib/nestor/cluster.yaml; systemctl restart nestor-server');
    await root.expectNoProblems();
    // A copy reserves twice the size of its claim.
    await sh(
      `sed 's/1Mi } }/600Mi } }, storageClassName: replicated/' test/server/recovery/notes.yaml | kubectl apply -f -`,
    );
    await expectAdviceWorks(root.filling({ size: '2Gi' }), 'volume-no-room-for-standby', 'enlarge-pools', { limitMs });
    await root.expectNoProblems();
  });

  it('joins two clusters that were recovered separately', async () => {
    await sh('ip route add blackhole 10.0.0.12');
    await Promise.all(lab.hosts.map((host) => lab.sh(host, 'nestor server recover --yes')));
    await sh('ip route flush type blackhole');
    await expectAdviceWorks(root, 'server-diverged', 'repair-server-from', { subject: 'host2', limitMs });
    await root.expectNoProblems();
  });
});
