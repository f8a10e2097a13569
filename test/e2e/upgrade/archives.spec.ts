/** @needs root nats */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { ServersLab, START_MS } from '../../server/servers-lab';
import { eventually } from '../../tools/eventually';
import { onlyInLongRun } from '../../tools/run-settings';

jest.setTimeout(3 * START_MS);

/** The gate opens each form once. The long tests open the other forms of each version. */
const FORMS_OF_GATE: Readonly<Record<string, readonly string[]>> = {
  '41d1f868': ['a data directory'],
  b779fd3a: ['a snapshot'],
  '0b0d9b53': ['an encrypted backup'],
  e7273154: ['a server'],
};

for (const version of readdirSync(__dirname).filter((name) => existsSync(join(__dirname, name, 'server.tar.gz')))) {
  describe(`a Compose project of commit ${version}`, () => {
    const files = join(__dirname, version);
    const unpack = (name: string): string => `mkdir nestor; tar -xzpf ${files}/${name} -C nestor`;
    const [purge, leave] = ['nestor down --purge', 'nestor server leave --force --delete-volumes'];
    let lab: ServersLab;
    const sh = (script: string): Promise<string> =>
      lab.sh('host1', `export NESTOR_HOME=/var/lib/nestor KUBECONFIG=/dev/null; cd /var/lib; ${script}`);

    beforeEach(async () => {
      lab = await ServersLab.create(1);
      await sh(`cp ${__dirname}/compose.yaml .; echo 'the key of the old backup' >backup.key`);
    });
    afterEach(() => lab?.destroy());

    const forms = [
      ['a data directory', `${unpack('compose.tar.gz')}; nestor up --detach`, purge],
      ['a snapshot', `gunzip <${files}/snapshot.tar.gz >old.tar; nestor snapshot restore ./old.tar`, purge],
      ['a server', `${unpack('server.tar.gz')}; nestor server init`, leave],
      ['an encrypted backup', `nestor server restore ${files}/backup.tar.enc --key-file backup.key`, leave],
      ['a backup with --alone', `nestor server restore ${files}/backup.tar.enc --key-file backup.key --alone`, leave],
    ] as const;
    for (const [form, open, remove] of forms) {
      const declare = () =>
        it(`comes back from ${form} with its volume, and can be removed`, () => expectRestored(open, remove));
      onlyInLongRun(declare, !FORMS_OF_GATE[version]?.includes(form));
    }

    async function expectRestored(open: string, remove: string): Promise<void> {
      const read = (): Promise<string> =>
        sh(`nestor compose exec -T app node -p "fs.readFileSync('/data/note', 'utf8')"`);
      await sh(open);
      expect(await eventually(read, START_MS)).toBe('Füße, 店\n');
      await sh('nestor compose up; nestor compose down; nestor compose up');
      expect(await read()).toBe('Füße, 店\n');
      await sh(remove);
      expect(existsSync(lab.path('host1'))).toBe(false);
    }
  });
}
