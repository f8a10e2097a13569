/** @needs root nats busybox restic */
import { eventually } from '../../tools/eventually';
import { START_MS } from '../servers-lab';
import { ShopLab } from './shop-lab';

jest.setTimeout(3 * START_MS);

/** Version 2 converts the data and then crashes. Version 1 destroys data of version 2. Both keep writing while they run. */
const engine = `
  if [ $$(cat /version) = 2 ]; then echo 2 >/data/format; echo cannot convert; exit 1; fi
  if [ "$$(cat /data/format)" = 2 ]; then echo destroyed >/data/rows; fi
  echo 1 >/data/format; trap exit TERM; while true; do echo beat >>/data/log; sleep 0.1; done`;
const common = { stop_grace_period: '1s', volumes: ['data:/data'] };
const project = (version: number, migration = 'true') => ({
  db: { ...common, image: `db${version}`, restart: 'always', command: ['sh', '-c', engine] },
  migrate: { ...common, image: 'app', restart: 'no', command: ['sh', '-ec', migration], depends_on: ['db'] },
  web: {
    image: 'app',
    restart: 'always',
    stop_grace_period: '1s',
    command: ['sleep', '9999'],
    depends_on: { migrate: { condition: 'service_completed_successfully' } },
  },
});

describe('a database on a local volume, for the member of a team', () => {
  let lab: ShopLab;
  const inDb = (script: string) => eventually(() => lab.compose('ann', `exec -T db sh -c '${script}'`), 60_000);
  const volume = (command: string) => lab.as('ann', `nestor volume ${command} --context ann 2>&1`);
  const listSnapshotFolders = () => lab.onServer('ls /var/lib/nestor/nodes/host1/local-volumes/.snapshots');
  const failureOf = async (services: object): Promise<string> => {
    const failed = lab.start('ann', 'up', services);
    expect([await failed.exitCode, failed.output]).toEqual([1, expect.any(String)]);
    return failed.output;
  };
  const listCommands = (output: string): string[] => output.match(/(?<=^ {2})nestor .*/gm) ?? [];

  beforeAll(async () => {
    lab = await ShopLab.create();
    for (const version of ['1', '2']) await lab.upload(`db${version}`, {}, version);
    await lab.compose('ann', 'up', project(1));
    await inDb('echo precious >/data/rows');
  });
  afterAll(() => lab?.servers.destroy());

  it('gets its earlier image back if no container of the new one has run', async () => {
    const services = project(2);
    expect(await failureOf({ ...services, db: { ...services.db, command: ['/missing'] } })).toMatch(/serves now/);
    expect(await inDb('cat /version /data/rows')).toBe('1precious\n');
  });

  it('keeps a new image that runs when its release is cancelled', async () => {
    await lab.upload('db3', {}, '3');
    const release = lab.start('ann', 'up', project(3, 'sleep 9999'));
    await release.printed(/Service db is running[^]*Service migrate is running|migrate is running[^]*db is running/);
    const output = await lab.compose('ann', 'cancel');
    expect([output, await inDb('cat /version')]).toEqual([expect.stringContaining('db keeps db3'), '3']);
    for (const command of listCommands(output)) await lab.as('ann', `echo yes | ${command}`);
    expect(await inDb('cat /version /data/rows')).toBe('1precious\n');
  });

  it('keeps the new image after its crash, and the advised commands return the data and the image', async () => {
    const output = await failureOf(project(2));
    expect(output).toMatch(/cannot convert[^]*db keeps db2/);
    const commands = listCommands(output);
    expect(commands).toEqual([
      expect.stringMatching(/^nestor compose .*stop .*db/),
      expect.stringMatching(/^nestor volume rollback .*shop\/data .*before-\d+-/),
      expect.stringMatching(/^nestor compose .*rollback .*--accept downgrade:db/),
    ]);
    for (const command of commands) await lab.as('ann', `echo yes | ${command}`);
    expect(await inDb('cat /version /data/format /data/rows')).toBe('11\nprecious\n');
  });

  it('takes no snapshot for a Job that has not changed', async () => {
    await lab.compose('ann', 'up', project(1));
    const changed = { ...project(1), other: { ...project(1).web, depends_on: undefined } };
    expect(await lab.compose('ann', 'up', changed)).not.toMatch(/snapshot|Note/);
  });

  it('returns a large volume to its state before a migration while the database runs, and back again', async () => {
    await inDb('busybox dd if=/dev/urandom of=/data/large bs=1M count=40 2>&1');
    const failure = await failureOf(project(1, 'echo harmed >/data/rows; exit 1'));
    expect(failure).toContain('nestor volume rollback');
    const [command] = listCommands(failure);
    const plan = await lab.as('ann', `${command} --yes 2>&1`);
    expect(await inDb('cat /data/rows; busybox wc -c </data/large')).toBe('precious\n41943040\n');
    const [kept] = /before-rollback-\d+/.exec(plan)!;
    await eventually(async () => expect(await volume('snapshots data')).toMatch(new RegExp(`${kept} .* kept +host1`)));
    await volume(`rollback data ${kept} --yes`);
    expect(await inDb('cat /data/rows')).toBe('harmed\n');
    await volume(`delete-snapshot data ${kept} --yes`);
    await eventually(async () => expect(await volume('snapshots data')).not.toContain(kept));
  });

  it('deletes the snapshots with their claim', async () => {
    expect(await listSnapshotFolders()).toMatch(/^pvc-\S+\n$/);
    await lab.compose('ann', 'down --volumes --yes', project(1));
    await eventually(async () => expect(await listSnapshotFolders()).toBe(''), START_MS);
  });
});
