/** @needs root nats busybox pebble alone */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pollUntil, systemClock } from '#machinery';
import { eventually } from '../../tools/eventually';
import { Pebble } from '../../tools/pebble';
import { ServersLab, START_MS } from '../servers-lab';
import { Deployer } from './deployer';

const MIB = 2 ** 20;
const apps = ['app1', 'app2', 'app3'];
/** A round has eight deploys of each app, and one of the Compose project. */
const RELEASES = 8;
const DEPLOYS_IN_ROUND = apps.length * RELEASES + 1;
const rounds = Math.max(4, Math.ceil(Number(process.env['NESTOR_DEPLOYS'] ?? 1000) / DEPLOYS_IN_ROUND));
const half = Math.floor(rounds / 2);

/** Everything expires within seconds, so that the first half reaches each limit. */
const settings = `
backupRetention: 2
storeBackupRetention: 2
components:
  gateway: {EVENT_TTL: 1s, STORE_HISTORY: 15s, UPLOADS_RETENTION: 5s}
  node-agent: {IMAGE_GC_UPLOAD_AGE: 5s, MINIMUM_IMAGE_TTL_DURATION: 10s}
  store: {STORE_SNAPSHOT_BYTES: ${4 * MIB}}`;
const command = '[/bin/busybox, httpd, -f, -p, "8080", -h, /www]';
const deployment = (app: string): string => `
apiVersion: apps/v1
kind: Deployment
metadata: {name: ${app}}
spec:
  selector: {matchLabels: {app: ${app}}}
  template:
    metadata: {labels: {app: ${app}}}
    spec: {terminationGracePeriodSeconds: 1, containers: [{name: web, image: ${app}, command: ${command}}]}`;
const project = (release: number): string => `
name: blog
configs: {settings: {content: release ${release}}}
services:
  blog: {image: blog, command: ${command}, env_file: blog.env, configs: [settings], stop_grace_period: 1s}`;

/** Adds up the numbers that the pattern's group matches. */
const sum = (text: string, pattern: RegExp): number => {
  const values = [...text.matchAll(pattern)].map(([, value]) => Number(value));
  if (values.length === 0) throw new Error(`no ${pattern} in:\n${text}`);
  return values.reduce((total, value) => total + value);
};

jest.setTimeout(5 * START_MS + rounds * 120_000);

describe('one server with a disk of 2 GiB', () => {
  let lab: ServersLab;
  let pebble: Pebble;
  let deployer: Deployer;
  const sh = (script: string): Promise<string> => lab.sh('host1', script);
  const print = (text: string): void => void process.stdout.write(`${text}\n`);
  const expectServed = (app: string, release: number): Promise<void> =>
    eventually(async () => {
      expect(await lab.sh('host2', `curl -fsS -m 5 --cacert ${pebble.rootFile} https://${app}.test`)).toBe(
        `${release}`,
      );
    }, START_MS);

  beforeAll(async () => {
    process.env['NODE_OPTIONS'] = `--require=${JSON.stringify(join(__dirname, 'memory-probe.cjs'))}`;
    lab = await ServersLab.create(2, { hasDisks: true, diskSize: '2G' });
    pebble = await Pebble.startInLab(lab, { lifetimeSeconds: 60 });
    pebble.setNames(Object.fromEntries(apps.map((app) => [`${app}.test`, ['10.0.0.11']])));
    const file = join(lab.directory, 'cluster.yaml');
    writeFileSync(file, settings);
    await lab.init('host1', `--config ${file} --runtime native --ingress --acme-email ops@example.com ${pebble.flags}`);
    await sh(`sed 's/127.0.0.1/10.0.0.11/' $KUBECONFIG >${lab.directory}/kubeconfig`);
    deployer = await Deployer.connect(lab, 'host2');
    for (const app of apps) {
      await deployer.upload(app, 0);
      await sh(`echo '${deployment(app)}' | kubectl apply -f -; kubectl expose deployment ${app} --port 8080
        kubectl create ingress ${app} --rule '${app}.test/*=${app}:8080,tls=${app}'`);
    }
    await sh('tar -c /bin/busybox | nestor image import - local.test/only-on-the-node');
  });
  afterAll(async () => {
    await deployer?.close();
    await pebble?.destroy();
    await lab?.destroy();
  });

  async function composeUp(release: number): Promise<void> {
    await deployer.upload('blog', release);
    await lab.sh(
      'host2',
      `cd /var/lib; export KUBECONFIG=${lab.directory}/kubeconfig
       echo '${project(release)}' >compose.yaml; echo PASSWORD=secret${release} >blog.env
       nestor compose up --context "$(kubectl config current-context)" --namespace default`,
    );
  }

  const backUp = (): Promise<string> => sh('nestor server backup; nestor server backup store');

  async function runRound(round: number): Promise<void> {
    const rollouts = apps.map(async (app) => {
      for (let release = (round - 1) * RELEASES + 1; release <= round * RELEASES; release++) {
        await deployer.upload(app, release);
        await deployer.rollOut(app, release);
      }
      await expectServed(app, round * RELEASES);
    });
    await Promise.all([...rollouts, composeUp(round), ...(round % 2 === 1 ? [backUp()] : [])]);
    print(`${new Date().toISOString()} ${round * DEPLOYS_IN_ROUND} deploys: ${JSON.stringify(await measure())}`);
  }

  async function restart(): Promise<void> {
    await lab.supervisors.get('host1')?.stop();
    lab.startServer('host1');
    await lab.waitUntilHealthy('host1');
  }

  async function measure() {
    const metrics = await sh('kubectl get --raw /metrics');
    return {
      diskBytes: sum(await sh('df -B1 --output=used /var/lib'), /(\d+)/g),
      files: sum(await sh('df --output=iused /var/lib /run'), /(\d+)/g),
      storeBytes: sum(await sh('nestor store status -o json'), /"size": ?(\d+)/g),
      objects: sum(metrics, /^apiserver_storage_objects\{resource="(?!events)\S* (\S+)/gm),
      // A process may end while this reads.
      memoryBytes: 1024 * sum(await sh('grep -s RssAnon /proc/[0-9]*/status || true'), /(\d+) kB/g),
    };
  }

  /** Waits for what expires by time, so that the figures do not depend on how fast this machine deploys. */
  async function measureAtRest() {
    const until = async (script: string): Promise<void> => {
      const holds = async (): Promise<boolean> => (await lab.start('host1', script).exitCode) === 0;
      if (!(await pollUntil(systemClock, { timeoutMs: START_MS, intervalMs: 2_000 }, holds)))
        throw new Error(`the server does not come to rest: ${script}\n${lab.logs()}`);
    };
    await until(`events=$(kubectl get events --field-selector involvedObject.kind=Pod -o name); [ -z "$events" ]`);
    const revision = await sh(
      'kubectl get --raw /api/v1/pods | grep -oE \'"resourceVersion":"[0-9]+\' | head -1 | tr -dc 0-9',
    );
    await until(`[ "$(nestor image ls | grep -c nestor.local/uploads/)" = ${apps.length + 1} ]`);
    await backUp();
    await backUp();
    await until(
      `kubectl get --raw '/api/v1/pods?resourceVersionMatch=Exact&resourceVersion=${revision}' 2>&1 | grep Expired`,
    );
    await sh('mkdir -p /run/memory-probe; cd /run/memory-probe; rm -f *.txt; touch request');
    await until(`for pid in $(pgrep -f '[n]estor (server|run) '); do [ -s /run/memory-probe/$pid.txt ]; done`);
    const heaps = await sh('cat /run/memory-probe/*.txt');
    const figures = { ...(await measure()), heapBytes: sum(heaps, /^(\d+)/gm) };
    print(`at rest: ${JSON.stringify(figures)}`);
    print(heaps + (await sh('du -xk -d3 -t500k /var/lib')));
    return figures;
  }

  it(`has a level disk, store and memory over the second half of ${rounds * DEPLOYS_IN_ROUND} deploys`, async () => {
    // A restart would hide a leak of memory, so none comes between the warm-up and the last measurement.
    for (let round = 1; round <= half; round++) {
      await runRound(round);
      if (round % 2 === 1 && round <= half / 2) await restart();
    }
    const before = await measureAtRest();
    const { certificates } = pebble.counts;
    for (let round = half + 1; round <= rounds; round++) await runRound(round);
    const after = await measureAtRest();
    print(`certificates: ${pebble.counts.certificates}`);

    expect(pebble.counts.certificates).toBeGreaterThan(certificates);
    // The margins are for the store's log, which grows between snapshots, and for compiled code.
    expect(after.diskBytes - before.diskBytes).toBeLessThan(16 * MIB);
    expect(after.files - before.files).toBeLessThan(50);
    expect(after.objects - before.objects).toBeLessThan(15);
    expect(after.storeBytes - before.storeBytes).toBeLessThan(MIB / 4);
    expect(after.heapBytes / before.heapBytes).toBeLessThan(1.05);
    expect(after.memoryBytes / before.memoryBytes).toBeLessThan(1.15);

    await restart();
    await sh(`oldest=$(kubectl rollout history deployment/app1 | grep -oE '^[0-9]+' | head -1)
      kubectl rollout undo deployment/app1 --to-revision "$oldest"`);
    await expectServed('app1', rounds * RELEASES - 10);
    expect(await sh('nestor image ls')).toContain('local.test/only-on-the-node');
    expect((await measure()).diskBytes - before.diskBytes).toBeLessThan(20 * MIB);
  });
});
