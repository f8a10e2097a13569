/** @needs root nats */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { ServersLab, START_MS } from '../../server/servers-lab';
import { eventually } from '../../tools/eventually';

jest.setTimeout(3 * START_MS);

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

    it.each([
      ['a data directory', `${unpack('compose.tar.gz')}; nestor up --detach`, purge],
      ['a snapshot', `gunzip <${files}/snapshot.tar.gz >old.tar; nestor snapshot restore ./old.tar`, purge],
      ['a server', `${unpack('server.tar.gz')}; nestor server init`, leave],
      ['an encrypted backup', `nestor server restore ${files}/backup.tar.enc --key-file backup.key`, leave],
    ])('comes back from %s with its volume, and can be removed', async (_, open, remove) => {
      const read = (): Promise<string> =>
        sh(`nestor compose exec -T app node -p "fs.readFileSync('/data/note', 'utf8')"`);
      await sh(open);
      expect(await eventually(read, START_MS)).toBe('Füße, 店\n');
      await sh('nestor compose up; nestor compose down; nestor compose up');
      expect(await read()).toBe('Füße, 店\n');
      await sh(remove);
      expect(existsSync(lab.path('host1'))).toBe(false);
    });
  });
}
