import { type BackupList } from '#servers-api';
import { eventually } from '../../tools/eventually';
import { START_MS } from '../servers-lab';
import { type VolumeLab } from './volume-lab';

const NEW_ADDRESS = '10.0.0.21';
/** The class of each team's volume, and the server that has it. */
const teams = { shop: { class: 'replicated', host: 'host2' }, blog: { class: 'local-path', host: 'host3' } };

/** A script that adds a team, whose member releases a site with its page on a volume. The site gets no certificate. */
export function addSite(directory: string, team: string, storageClass: string): string {
  const web = {
    image: 'local.test/web',
    command: ['/bin/busybox', 'httpd', '-f', '-p', '8080', '-h', '/www'],
    restart: 'always',
    stop_grace_period: '0s',
    volumes: ['pages:/www'],
    'x-nestor': { domain: `${team}.example.com`, port: 8080 },
  };
  const pages = { 'x-nestor': { class: storageClass, size: '32Mi' } };
  return `nestor team add ${team} --domain ${team}.example.com --storage 1Gi; mkdir -p ${directory}/${team}/bin; cd ${directory}/${team}
    nestor user add ${team} --role edit --namespace ${team} >kubeconfig; export KUBECONFIG=$PWD/kubeconfig
    cp "$(which busybox)" bin; tar -c bin | nestor image import - local.test/web --context ${team}
    echo '${JSON.stringify({ name: 'site', services: { web }, volumes: { pages } })}' >compose.yaml
    nestor compose up --context ${team} --namespace ${team} || test $? = 3
    kubectl exec deployment/web -- /bin/busybox sh -c 'echo ${team} >/www/index.html'`;
}

export function fetchSite(team: string, address: string): string {
  return `curl -fsSkL -m 5 --connect-to ::${address}: http://${team}.example.com/`;
}

/** Fails unless `--alone` or a take-over has left nothing of the machines. */
export async function expectNoTraces(sh: (script: string) => Promise<string>, machines: RegExp): Promise<void> {
  const kinds = 'nodes,csinodes,leases,pods,endpointslices,persistentvolumes,replicatedvolumes,volumepools';
  // The lost gateways are endpoints of the Service `kubernetes` until their leases in the store expire, after 15 s.
  await eventually(async () => {
    const { items } = JSON.parse(await sh(`kubectl get ${kinds} -A -o json`)) as { items: object[] };
    expect(items.filter((item) => machines.test(JSON.stringify(item)))).toEqual([]);
  }, START_MS / 4);
  const files = await sh('cd /var/lib/nestor; cat cluster.yaml; ls nodes server/restored-volumes');
  expect(files).not.toMatch(machines);
}

export function describeRestoreAlone(getLab: () => VolumeLab): void {
  it('serves both sites and every row from one smaller machine, after the loss of all three', async () => {
    const lab = getLab();
    const { servers } = lab;
    lab.client = 'host1';
    const addSites = async (): Promise<void> => {
      for (const [team, { class: storageClass, host }] of Object.entries(teams)) {
        const others = servers.hosts.filter((other) => other !== host).join(' ');
        await lab.sh(`kubectl taint node ${others} away:NoSchedule`);
        await lab.sh(addSite(servers.directory, team, storageClass));
        await lab.sh(`kubectl taint node ${others} away-`);
      }
    };
    // A backup has uploaded images only.
    await Promise.all([
      addSites(),
      lab.sh(`nestor image import ${servers.directory}/postgres.tar postgres:18 -n default`),
    ]);
    // The sites' volumes must move to host1. The database's volumes are there already, but their history names the lost machines.
    if ((await lab.volume()).primary !== 'host1') {
      await lab.sh('kubectl taint node host2 host3 away:NoSchedule; kubectl delete pod postgres-0');
      await lab.runsOn('host1');
      await lab.sh('kubectl taint node host2 host3 away-');
    }
    const countRows = 'select count(*), sum(n) from written';
    await lab.query('insert into written select from generate_series(1, 1000)');
    const rows = await lab.query(countRows);
    const location = `restic:${servers.directory}/repository`;
    const key = `${servers.directory}/key`;
    await lab.sh(`echo the key of these backups >${key}
      nestor server config set backupLocation=${location} backupKeyFile=${key} backupSchedule=off`);
    const [backup = ''] = /(?<=Verified )\S+(?=:)/.exec(await lab.sh('nestor server backup')) ?? [];

    for (const host of ['host2', 'host3']) await servers.crash(host);
    await servers.reinstall('host1');
    await servers.setAddress('host1', NEW_ADDRESS);
    await lab.sh(
      `disk=${servers.directory}/small.img; truncate -s 4G $disk; mkfs.ext4 -q $disk; mount -o loop $disk /var/lib`,
    );
    const restore = servers.start(
      'host1',
      `exec nestor server restore ${location} --key-file ${key} --alone --foreground`,
    );
    await restore.printed(/ is ready/);
    expect(restore.output).toMatch(/replicatedVolumes becomes \d+[MG]i[^]*These users have access: .*blog.*shop/);
    expect(restore.output).toMatch(/volume of shop\/.* from host2 to the pool of host1/);
    expect(restore.output).toMatch(/volume of blog\/.* from host3 to host1/);

    for (const team of Object.keys(teams))
      expect(await lab.until(() => lab.sh(fetchSite(team, NEW_ADDRESS)))).toBe(team);
    expect(await lab.query(countRows)).toBe(rows);
    await eventually(async () => {
      const { causes = [] } = await servers.status('host1');
      expect(causes.filter(({ id, isExpected }) => id !== 'volume-needs-more-servers' || !isExpected)).toEqual([]);
    }, START_MS / 4);
    await expectNoTraces(lab.sh, /host[23]|10\.0\.0\.1[1-3]\b/);
    expect(await lab.sh('nestor status || true')).toContain(`${backup}, from which the cluster was restored`);
    expect(await lab.sh('nestor server backup')).toContain('Verified');
    const { items } = JSON.parse(
      await lab.sh('kubectl get --raw /apis/servers.nestor.dev/v1alpha1/backups'),
    ) as BackupList;
    expect(items).toMatchObject([{ url: backup }, { missingVolumes: [], problems: [] }]);
  });
}
