/** @needs root nats btrfs restic busybox chromium postgres */
import { type Browser } from 'playwright-core';
import { violations } from '../../e2e/dashboard/accessibility';
import { type AdvisedUser, expectAdviceWorks, findPrintedCommand, parseProblems } from '../../tools/advice';
import { launchBrowser } from '../../tools/browser';
import { onlyInLongRun } from '../../tools/run-settings';
import { ADVICE_MS, ServerUser } from '../advice/server-user';
import { Tunnels } from '../failover/tunnels';
import { BillingProject, expectExit } from '../releases/billing-project';
import { START_MS } from '../servers-lab';
import { BrowserUser } from './browser-user';
import { describeLaptopCommands } from './laptop-commands';
import { describeRestoreAlone } from './restore-alone';
import { describeSpreading } from './spreading';
import { DISK, VolumeLab } from './volume-lab';

jest.setTimeout(2 * START_MS);

describe('replicated volumes on three servers', () => {
  let lab: VolumeLab;

  beforeAll(async () => {
    lab = await VolumeLab.create();
    await lab.addDisks(6);
    await lab.formCluster(`--replicated-volumes ${DISK} --logs --ingress`);
    await lab.importImage();
    await lab.startDatabase('replicated', '200Mi', true);
  });
  afterAll(() => lab?.servers.destroy());

  it('migrates a claim of local-path, enforces and expands its size, and restores it from a backup', async () => {
    await lab.startPod('files', 'local-path');
    await lab.inPod('files', 'echo kept >/data/note; head -c 17M /dev/zero >/data/large');
    await expect(lab.sh('nestor volume migrate files')).rejects.toThrow('the pod files uses the claim');
    await expect(lab.sh('kubectl delete pod files; nestor volume migrate files --size 16Mi')).rejects.toThrow(
      'need --size 19Mi',
    );
    await expect(lab.sh('nestor volume migrate files --size 16Mi --kubeconfig "$KUBECONFIG"')).rejects.toThrow(
      'need --size 19Mi',
    );
    await lab.sh('nestor volume migrate files');
    await lab.startPod('files');
    const fill = 'head -c 40M /dev/zero >/data/large';
    await expect(lab.inPod('files', fill)).rejects.toThrow('quota exceeded');
    await expectAdviceWorks(new ServerUser(lab.servers, 'host1'), 'volume-full', 'grow-claim', { limitMs: ADVICE_MS });
    await lab
      .sh(`kubectl patch pvc files -p '{"spec":{"resources":{"requests":{"storage":"100Mi"}}}}'
      kubectl wait pvc/files --for jsonpath={.status.capacity.storage}=100Mi --timeout 60s ||
        { kubectl describe pvc/files; kubectl get replicatedvolumes,volumepools -o yaml; false; }`)
      .catch((error: Error) => {
        throw new Error(`${error.message}\n${lab.servers.logs()}`);
      });
    expect(await lab.sh('kubectl get pvc files -o jsonpath={.status.allocatedResources.storage}')).toBe('100Mi');
    await lab.inPod('files', `${fill}; rm /data/large`);
    const volume = 'replicatedvolume/$(kubectl get pvc files -o jsonpath={.spec.volumeName})';
    const patch = (json: string) =>
      lab.sh(`kubectl patch ${volume} --type merge -p '${json}' --dry-run=server -o json`);
    await expect(patch('{"spec":{"standbys":"host2"}}')).rejects.toThrow('must be of type array');
    expect(JSON.parse(await patch('{"status":null,"spec":{"policy":{"later":1}}}'))).toMatchObject({
      status: { copies: {} },
      spec: { policy: { later: 1 } },
    });
    const metrics = await lab.sh(
      'kubectl get --raw /api/v1/nodes/$(kubectl get pod files -o jsonpath={.spec.nodeName})/proxy/metrics',
    );
    expect(Number(/^kubelet_volume_stats_capacity_bytes.*"files".* (\S+)$/m.exec(metrics)![1])).toBe(100 << 20);

    await lab.sh(
      'nestor server backup; nestor server backup restore /var/lib/nestor-backups/*.tar --claim files --as saved',
    );
    await lab.startPod('saved');
    expect(await lab.inPod('saved', 'cat /data/note')).toBe('kept');
    await lab.sh('kubectl delete pod,pvc files saved --wait=false');
  });

  it('restores the VolumeSnapshot of a tenant after its claim is deleted', async () => {
    const asTenant = (kind: string, spec: object): string =>
      `echo '${JSON.stringify({ apiVersion: 'snapshot.storage.k8s.io/v1', kind, metadata: { name: 'before' }, spec })}' | kubectl --as ann create -f -`;
    await lab.startPod('notes', 'replicated');
    await lab.inPod('notes', 'echo first >/data/note');
    await expect(lab.sh(asTenant('VolumeSnapshot', { source: {} }))).rejects.toThrow('forbidden');
    await lab.sh('kubectl create rolebinding ann --clusterrole edit --user ann');
    await expect(lab.sh(asTenant('VolumeSnapshot', { source: {} }))).rejects.toThrow('set either');
    await lab.sh(`${asTenant('VolumeSnapshot', { source: { persistentVolumeClaimName: 'notes' } })}
      kubectl --as ann wait volumesnapshot/before --for jsonpath={.status.readyToUse}=true --timeout 60s`);
    await lab.inPod('notes', 'echo second >/data/note');
    const { volume } = await lab.volume('default/notes');
    await lab.sh(`kubectl delete pod,pvc notes; kubectl wait pv/${volume} --for delete --timeout 60s`);

    const dataSource = { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: 'before' };
    await lab.startPod('notes', 'replicated', { dataSource });
    expect(await lab.inPod('notes', 'cat /data/note')).toBe('first');
    expect(await lab.sh('kubectl get vs before')).toMatch(/true +notes +32Mi +replicated/);
    await lab.sh('kubectl --as ann delete vs before --timeout 60s; kubectl delete pod,pvc notes --wait=false');
    await lab.until(async () =>
      expect(await lab.sh('kubectl get vsc,replicatedvolumes -o yaml')).not.toContain('snapshot-'),
    );
  });

  describeLaptopCommands(() => lab);

  it('drains PostgreSQL without a lost row, and moves the stored logs', async () => {
    const { primary } = await lab.volume();
    const writer = await lab.startWriter();
    await lab.sh(`kubectl drain ${primary} --force`);
    expect(await lab.lostRows(writer)).toEqual([]);
    expect(await lab.volume()).toMatchObject({ primary: expect.not.stringMatching(primary), kept: 0 });

    await lab.sh(`kubectl uncordon ${primary}; kubectl cordon host1`);
    await lab.until(async () => expect((await lab.volume('kube-system/nestor-database')).primary).not.toBe('host1'));
    await lab.sh('kubectl uncordon host1');
    await lab.until(async () => expect(await lab.sh('nestor logs --since 1h')).toContain('performing post-bootstrap'));
  });

  // Too slow for every commit. three-machines.spec.ts covers `nestor spread` for a Deployment without volumes.
  onlyInLongRun(() => describeSpreading(() => lab));

  it('promotes a standby after the loss of the machine, which keeps its last writes', async () => {
    await expect(lab.sh('nestor volume promote data-postgres-0 --yes')).rejects.toThrow('which works');
    lab.avoid((await lab.volume()).primary);
    const writer = await lab.startWriter();
    const { primary, standbys, volume } = await lab.replicated();
    await lab.servers.setCable(primary, 'down');
    await lab.servers.sh(primary, `echo last >/var/lib/nestor/pool/data/volumes/${volume}/live/data/note`);
    await lab.servers.crash(primary);
    await lab.servers.setCable(primary, 'up');
    await writer.stop();
    await lab.until(async () => expect(await lab.sh('kubectl describe pvc data-postgres-0')).toContain('PrimaryLost'));
    await expect(lab.sh('nestor why pvc/data-postgres-0')).rejects.toThrow(/promote\s+default\/data-postgres-0/);
    const [, until] = /Writes after (\S+)/.exec(await lab.sh('echo yes | nestor volume promote data-postgres-0'))!;
    await lab.reboot(primary);
    await lab.runsOn(standbys[0]!.node);
    expect(Number(writer.stdout.split('\n')[0])).toBeLessThan(Date.parse(until!) + 1_000);
    expect(Math.min(...(await lab.lostRows(writer)))).toBeGreaterThan(Date.parse(until!) - 1_000);

    const snapshot = await lab.until(
      async () => /^(\S+) .* kept /m.exec(await lab.sh('nestor volume snapshots data-postgres-0'))![1],
    );
    await lab.until(() => lab.sh(`kubectl wait node/${primary} --for condition=Ready`));
    let copy = '';
    const user: AdvisedUser = {
      readProblems: async () => parseProblems(await lab.sh('nestor why pvc/data-postgres-0 -o json || true')),
      async take(step, { params }) {
        copy = String(params['copyName']);
        await lab.sh(findPrintedCommand(await lab.sh('nestor volume list'), step));
      },
    };
    await expectAdviceWorks(user, 'volume-writes-kept', 'copy-snapshot');
    await lab.startPod(copy);
    expect(await lab.inPod(copy, 'cat /data/note')).toBe('last');
    await lab.sh(`nestor volume delete-snapshot data-postgres-0 ${snapshot}`);
  });

  // laptop-commands.ts tests `nestor volume undelete` for the storage class replicated.
  it('brings back a deleted claim of local-path, in place of a new one', async () => {
    await lab.startPod('plain', 'local-path');
    await lab.inPod('plain', 'echo kept >/data/note');
    const volume = await lab.sh('kubectl get pvc plain -o jsonpath={.spec.volumeName}');
    const planWithoutRetention = () => lab.sh('nestor server config set deletedVolumeRetention=0 --dry-run');
    const namesClaim = /retained data of the deleted claim default\/plain[^]*Nothing was changed\.$/;
    await lab.sh('kubectl delete pvc plain --wait=false');
    expect(await planWithoutRetention()).toMatch(namesClaim);
    await lab.sh(`kubectl delete pod plain; kubectl wait pv/${volume} --for delete --timeout 30s`);
    expect(await planWithoutRetention()).toMatch(namesClaim);
    expect(await lab.sh('nestor volume list')).toMatch(/^default\/plain +deleted /m);

    await lab.startPod('plain', 'local-path');
    expect(await lab.inPod('plain', 'ls /data')).toBe('');
    await expect(lab.sh('nestor volume undelete plain </dev/null')).rejects.toThrow('Nothing was changed');
    const [discard] = /nestor volume discard [\w-]+/.exec(await lab.sh('nestor volume undelete plain --yes')) ?? [];
    expect(await lab.until(() => lab.inPod('plain', 'cat /data/note'))).toBe('kept');
    expect(await lab.sh(`${discard} --yes`)).toContain('is deleted');
  });

  describe('in the dashboard', () => {
    const volumePage = '/volumes?claim=default/orders';
    const usage = '/api/history/metrics?kind=PersistentVolumeClaim&namespace=default&since=1h';
    let browser: Browser;
    let tunnels: Tunnels;
    let admin: BrowserUser;

    beforeAll(async () => {
      browser = await launchBrowser();
      tunnels = await Tunnels.from(lab.servers, 'host1');
      await lab.startPod('orders', 'replicated');
      admin = await BrowserUser.signIn({ servers: lab.servers, browser, tunnels }, 'olga', '--role cluster-admin');
    });
    afterAll(async () => {
      await browser?.close();
      tunnels?.close();
    });

    it('offers the pages of servers, and draws the control plane of all three', async () => {
      const { page } = admin;
      await page.getByRole('navigation').getByRole('link', { name: 'Backups' }).waitFor();
      await page.getByRole('link', { name: 'Control plane' }).click();
      await page.getByText(/^All \d+ services work$/).waitFor();
      for (const name of ['gateway', 'store', 'node-agent', 'scheduler', 'dns'])
        expect(await page.getByRole('article', { name, exact: true }).innerText()).toMatch(/host1.*host2.*host3/s);
      expect(await page.getByRole('region', { name: 'Bus' }).getByRole('article').count()).toBe(3);
    });

    onlyInLongRun(() => {
      it('rolls a volume back to a snapshot, and has that in the history', async () => {
        const { dialog, page } = admin;
        await lab.inPod('orders', 'echo good >/data/note');
        await admin.visit(volumePage);
        await admin.press('Take a snapshot');
        await dialog.getByLabel('New name').fill('tested');
        await admin.complete('Take a snapshot');
        await lab.inPod('orders', 'echo bad >/data/note');
        await admin.press('Roll back', page.getByRole('row', { name: 'tested' }));
        await dialog.getByRole('alert').getByText('the pod orders uses the data').waitFor();
        await lab.sh('kubectl delete pod orders');
        await admin.press('Show plan', dialog);
        await dialog.getByLabel('Type orders to confirm').fill('order');
        expect(await dialog.getByRole('log').textContent()).toContain('default/orders');
        expect(await dialog.getByRole('button', { name: 'Roll back' }).isDisabled()).toBe(true);
        expect(await violations(page)).toEqual([]);
        expect(await lab.sh('nestor volume snapshots orders')).not.toContain('before-rollback');
        await dialog.getByLabel('Type orders to confirm').fill('orders');
        await admin.complete('Roll back');
        await lab.startPod('orders');
        expect(await lab.inPod('orders', 'cat /data/note')).toBe('good');
        await lab.until(async () =>
          expect((await admin.request('/api/history/changes?name=orders&by=users')).text).toContain('rollback'),
        );
        await admin.visit('/history');
        await page
          .getByRole('listitem')
          .filter({ hasText: /olga.*orders/ })
          .filter({ hasText: 'rollback' })
          .first()
          .waitFor();
      });

      it('expands a volume, and records the usage of volumes', async () => {
        await admin.visit(volumePage);
        await admin.press('Expand');
        await admin.dialog.getByLabel('Size').fill('64Mi');
        await admin.press('Expand', admin.dialog);
        await admin.page.getByText('/ 64 MiB').waitFor();
        await lab.until(async () => expect((await admin.request(usage)).text).toMatch(/"storage":[1-9]/), START_MS);
      });
    });
  });

  it('names the snapshot from before a migration that fails, and the advised command brings the data back', async () => {
    const project = new BillingProject(lab);
    await project.create();
    const output = await expectExit(project.deploy(`psql -h db -c "insert into runs values ('harmful')"; exit 1`), 1);
    expect(output).toContain('Release 1 serves now');
    expect(await project.query('select name from runs')).toBe('harmful');
    const [advice] = /nestor volume rollback .*/.exec(output)!;
    await lab.sh(`${advice} --yes`);
    expect(await project.query('select count(*) from runs')).toBe('0');
    // Its pods are bound to one machine, which the next test may take away.
    await lab.sh('kubectl delete namespace billing');
  });

  // Last, because it destroys the three servers. In the gate, restic.spec.ts restores a server and a worker onto one machine.
  onlyInLongRun(() => describeRestoreAlone(() => lab));
});
