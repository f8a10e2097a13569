/** @needs root nats btrfs postgres */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type HostCommand, START_MS } from '../servers-lab';
import { DISK, VolumeLab } from '../volumes/volume-lab';

jest.setTimeout(2 * START_MS);

describe('releases of an application with PostgreSQL on three servers', () => {
  let lab: VolumeLab;
  /** The machine whose controller carries out the releases. The application and the commands are on another. */
  let leader: string;

  /** As from a laptop, which has no data directory. */
  const remote = (command: string) => `nestor ${command} --data-dir /nonexistent --kubeconfig $KUBECONFIG`;
  const query = (sql: string) =>
    lab.until(() => lab.sh(`kubectl exec -n shop deployment/db -- psql -h 127.0.0.1 -Atc "${sql}"`));

  function deploy(migration: string): HostCommand {
    const common = {
      image: 'postgres:18',
      user: '999',
      deploy: { placement: { constraints: [`node.hostname == ${lab.client}`] } },
    };
    const serve = `[ -e /data/pg ] || { initdb -A trust -D /data/pg; echo 'host all all all trust' >>/data/pg/pg_hba.conf; }
      exec postgres -D /data/pg -h '*' -k /tmp`;
    const healthcheck = { test: ['CMD', 'pg_isready', '-h', '127.0.0.1'], interval: '1s', retries: 60 };
    const services = {
      db: { ...common, command: ['sh', '-ec', serve], volumes: ['data:/data'], healthcheck },
      migrate: { ...common, command: ['sh', '-ec', migration], depends_on: { db: { condition: 'service_healthy' } } },
      app: {
        ...common,
        restart: 'always',
        stop_grace_period: '1s',
        command: ['sleep', '9999'],
        environment: { SCHEMA: migration },
        depends_on: { migrate: { condition: 'service_completed_successfully' } },
      },
    };
    const file = join(lab.servers.directory, 'compose.yaml');
    const volumes = { data: { 'x-nestor': { class: 'replicated', size: '200m' } } };
    writeFileSync(file, JSON.stringify({ name: 'shop', services, volumes }));
    return lab.servers.start(lab.client, `exec ${remote(`compose -f ${file} up`)}`);
  }

  async function expectExit(command: HostCommand, code: number): Promise<string> {
    const exitCode = await command.exitCode;
    if (exitCode !== code) throw new Error(`up exited with ${exitCode} instead of ${code}:\n${command.output}`);
    return command.output;
  }

  beforeAll(async () => {
    lab = await VolumeLab.create({ hasDisks: true });
    await lab.addDisks(6);
    await lab.formCluster(`--replicated-volumes ${DISK}`);
    await lab.importImage();
    const holder = await lab.sh(
      'kubectl get lease -n kube-system release-controller -o jsonpath={.spec.holderIdentity}',
    );
    leader = holder.split('_')[0]!;
    lab.client = lab.servers.hosts.find((host) => host !== leader)!;
    await expectExit(deploy('psql -h db -c "create table runs (name text); create table signals (name text)"'), 0);
  });
  afterAll(() => lab?.servers.destroy());

  it('names the snapshot from before a migration that fails, and the advised command brings the data back', async () => {
    const output = await expectExit(deploy(`psql -h db -c "insert into runs values ('harmful')"; exit 1`), 1);
    expect(output).toContain('Release 1 serves now');
    expect(await query('select name from runs')).toBe('harmful');
    const [advice] = /nestor volume rollback .*/.exec(output)!;
    await lab.sh(`${advice} --yes`);
    expect(await query('select count(*) from runs')).toBe('0');
  });

  it("finishes a release after its leader's machine loses power during the migration", async () => {
    const wait = 'until [ -n "$$(psql -h db -Atc "select * from signals")" ]; do sleep 1; done';
    // Just after the power cut, a lookup of db may fail. psql then exits with 2, and has written nothing.
    const insert = `until psql -h db -c "insert into runs values ('once')"; do [ $$? = 2 ]; sleep 1; done`;
    const release = deploy(`${wait}; ${insert}`);
    await release.printed(/Service migrate is running/);
    await lab.servers.cutPower(leader);
    // The network namespace outlives the machine, and would refuse connections. A machine without power is silent.
    await lab.servers.setCable(leader, 'down');
    await query("insert into signals values ('go')");
    expect(await expectExit(release, 0)).toContain('Release 3 deployed');
    expect(await query('select name from runs')).toBe('once');
    expect(await lab.sh(`kubectl exec -n shop deployment/app -- sh -c 'echo $SCHEMA'`)).toContain('once');
  });
});
