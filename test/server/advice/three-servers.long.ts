/** @needs root nats */
import { join } from 'node:path';
import { serverPorts } from '#cluster';
import { type Problem } from '#diagnosis';
import { type BackupSummary } from '#servers-api';
import { expectAdviceWorks } from '../../tools/advice';
import { eventually } from '../../tools/eventually';
import { ServersLab, START_MS } from '../servers-lab';
import { ADD_BALLAST, ADVICE_MS, fillStore, installServers, ServerUser } from './server-user';

jest.setTimeout(2 * START_MS);

const limitMs = ADVICE_MS;

describe('the advice of three servers', () => {
  let lab: ServersLab;
  let root: ServerUser;
  const sh = (command: string): Promise<string> => lab.sh('host1', command);

  async function switchOn(host: string): Promise<void> {
    await lab.boot(host);
    await lab.sh(host, 'systemctl start nestor-server');
  }

  beforeAll(async () => {
    lab = await ServersLab.create(3);
    await sh('echo "components: {store: {STORE_QUOTA_BYTES: 5000000}}" >~/cluster.yaml');
    await installServers(lab, lab.hosts, '--runtime native --config ~/cluster.yaml');
    root = new ServerUser(lab, 'host1');
    await sh('kubectl apply -f test/server/recovery/notes.yaml');
  });
  afterAll(() => lab?.destroy());

  it('gives a setting the same value on all servers', async () => {
    await root.expectNoProblems();
    await lab.sh('host2', 'echo "backupRetention: 3" >>/var/lib/nestor/cluster.yaml');
    await expectAdviceWorks(root.filling({ value: '5' }), 'settings-differ', 'set-on-all-servers', { limitMs });
  });

  it('raises the quota of a full store, which then accepts writes', async () => {
    await fillStore(lab);
    await expectAdviceWorks(root, 'store-full', 'raise-store-quota', { limitMs });
    await sh(ADD_BALLAST);
    await root.expectNoProblems();
  });

  it('starts a stopped server, and completes the backup that has missed it', async () => {
    await lab.sh('host2', 'systemctl stop nestor-server');
    const backup = await sh('nestor server backup 2>&1 || true');
    await expectAdviceWorks(root, 'server-unreachable', 'restart-server', { subject: 'host2', limitMs });
    expect(backup).toContain('Incomplete backup');
    const before = (): Promise<void> =>
      eventually(async () => expect(await root.readProblems()).toMatchObject([{ id: 'backup-incomplete' }]), limitMs);
    await expectAdviceWorks(root, 'backup-incomplete', 'take-backup', { limitMs, before });
  });

  it("restores the volumes of a removed server from a backup on another server's disk", async () => {
    const note = await eventually(() => lab.sh('host2', 'cat /var/lib/nestor/nodes/host2/local-volumes/*/note'));
    await lab.sh('host3', 'nestor server backup');
    await lab.crash('host2');
    await expectAdviceWorks(root, 'server-unreachable', 'remove-server', { subject: 'host2', limitMs });
    await expectAdviceWorks(root, 'volumes-stranded', 'restore-node-volumes', { limitMs });
    expect(await sh('cat /var/lib/nestor/nodes/host1/local-volumes/*/note')).toBe(note);
  });

  it('brings back a removed server', async () => {
    await switchOn('host2');
    await expectAdviceWorks(new ServerUser(lab, 'host2'), 'server-removed', 'repair-server', { limitMs });
    await root.expectNoProblems();
  });

  // No pod has mounted this volume since an earlier test restored it from a backup.
  it('restores a local volume that its server has lost, as in a reinstallation', async () => {
    const node = '/var/lib/nestor/nodes/host1';
    const note = await sh(`cat ${node}/local-volumes/*/note`);
    await eventually(() => sh('nestor server backup'), limitMs);
    await sh(
      `systemctl stop nestor-server; rm -r ${node}/local-volumes ${node}/volume-records; systemctl start nestor-server`,
    );
    // `nestor status` must report the missing volume although no pod mounts its PVC yet.
    await eventually(async () => {
      expect(await root.readProblems()).toMatchObject([{ id: 'local-volume-missing' }]);
    }, limitMs);
    await sh('sed s/host2/host1/ test/server/recovery/notes.yaml | kubectl apply -f -');
    await expectAdviceWorks(root, 'local-volume-missing', 'fill-node-volumes', { limitMs });
    expect(await sh(`cat ${node}/local-volumes/*/note`)).toBe(note);
    await sh('kubectl wait pod/notes --for condition=Ready --timeout 120s; kubectl delete pod notes --grace-period 1');
    await root.expectNoProblems();
  });

  it('repairs a damaged store', async () => {
    await lab.sh('host3', 'systemctl stop nestor-server');
    await lab.corruptStore('host3');
    await lab.sh('host3', 'systemctl start nestor-server');
    await expectAdviceWorks(root, 'store-damaged', 'repair-server', { subject: 'host3', limitMs });
    await root.expectNoProblems();
  });

  it('shows the members of a store that has no leader', async () => {
    const port = serverPorts.storePeers;
    const rules = `table inet cut { chain input { type filter hook input priority 0; tcp dport ${port} drop; tcp sport ${port} drop; }; }`;
    const onTwoServers = (command: string): Promise<unknown> =>
      Promise.all(['host1', 'host2'].map((host) => lab.sh(host, command)));
    await onTwoServers(`echo '${rules}' | nft -f -`);
    try {
      await expectAdviceWorks(root, 'store-no-leader', 'show-store-status', { limitMs });
      for (const host of lab.hosts) expect(root.lastOutput).toContain(ServersLab.ipOf(host));
      expect(await root.readProblems()).toMatchObject([{ id: 'store-no-leader' }]);
    } finally {
      await onTwoServers('nft delete table inet cut');
    }
  });

  describe('after the loss of two servers', () => {
    let backup: string;

    beforeAll(async () => {
      backup = join(lab.directory, 'backup.tar');
      const printed = await eventually(() => sh('nestor server backup -o json'), limitMs);
      await sh(`cp ${(JSON.parse(printed) as BackupSummary).url} ${backup}`);
      for (const host of ['host2', 'host3']) await lab.crash(host);
    });

    it('goes on with the survivor', async () => {
      await expectAdviceWorks(root, 'store-majority-lost', 'recover-cluster', { limitMs });
    });

    it('lets a former server rejoin, as the survivor advises', async () => {
      const before = (): Promise<void> => switchOn('host2');
      await expectAdviceWorks(root, 'server-not-rejoined', 'repair-server', { subject: 'host2', limitMs, before });
    });

    it('lets a former server rejoin, as that server advises', async () => {
      await switchOn('host3');
      const user = new ServerUser(lab, 'host3');
      const before = async (): Promise<void> =>
        expect(await user.readProblems()).toMatchObject([{ id: 'server-stood-down' }]);
      await expectAdviceWorks(user, 'server-stood-down', 'repair-server', { subject: 'host3', limitMs, before });
      await root.expectNoProblems();
    });

    it('prints how to join the machines that a restored cluster awaits, or takes over from them', async () => {
      for (const host of ['host2', 'host3']) await lab.crash(host);
      await lab.reinstall('host1');
      await sh(`nestor server restore ${backup} --address 10.0.0.11`);
      await expectAdviceWorks(root, 'machine-awaited', 'print-join-command', { limitMs });
      expect(root.lastOutput).toContain('nestor server join nestor1:');
      await expectAdviceWorks(root, 'restore-unfinished', 'take-over-machines', { limitMs });
      // The backup may lack the volume of the notes.
      const isUnexpected = ({ id }: Problem): boolean => id !== 'volumes-stranded';
      await eventually(async () => expect((await root.readProblems()).filter(isUnexpected)).toEqual([]), limitMs);
    });
  });
});
