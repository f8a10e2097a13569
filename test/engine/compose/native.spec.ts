/** @needs root busybox nginx postgres redis */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { NestorCluster } from '../../tools/nestor';
import { onlyInLongRun } from '../../tools/run-settings';
import { describeDailyCommands } from './daily-commands';
import { describeHooksAndJobs } from './hooks-and-jobs';
import { describeShop } from './shop';
import { describeSlowPull } from './slow-pull';

describe('a Compose project without an engine', () => {
  const cluster = new NestorCluster({ runtime: 'native' });

  describeShop(cluster, (shop) => {
    describeDailyCommands(cluster);
    describeHooksAndJobs(cluster, shop);
    onlyInLongRun(() => describeSlowPull(cluster));

    it('refuses a port on which another program listens', async () => {
      const server = createServer().listen(28_082);
      await once(server, 'listening');
      const override = join(shop.directory, 'port.yaml');
      writeFileSync(override, 'services: { proxy: { ports: ["28082:80"] } }');
      const up = shop.compose('-f', override, 'up').finally(() => server.close());
      await expect(up).rejects.toThrow('proxy cannot publish port 28082: it is in use');
    });

    it('names the pod of another project that has a port', async () => {
      const file = join(shop.directory, 'other.yaml');
      writeFileSync(file, 'services: { web: { image: web, ports: ["28080:80"] } }');
      await expect(cluster.nestor('compose', '-p', 'other', '-f', file, 'up')).rejects.toThrow(
        /port 28080: the pod \S+ in the namespace shop has the port/,
      );
    });

    it('keeps the data of a named volume after down', async () => {
      await shop.compose('down');
      await shop.compose('up', 'db');
      const sql = 'select count(*) > 0 from visits';
      expect(await shop.compose('exec', 'db', 'psql', '-h', '127.0.0.1', '-Atc', sql)).toBe('t\n');
    });
  });
});
