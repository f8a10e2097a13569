import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { dataDirectory, type DataDirectory } from '#cluster';
import { ClusterConfig } from '../../../composition';
import { ClusterPorts } from './cluster-ports';

let directory: DataDirectory;
beforeEach(() => (directory = dataDirectory(mkdtempSync(join(tmpdir(), 'nestor-ports-')))));
afterEach(() => rmSync(directory.root, { recursive: true }));

function ports(settings: Record<string, number | boolean>, taken: readonly number[] = []): ClusterPorts {
  const config = new ClusterConfig(new Map()).with(settings, 'the test');
  return new ClusterPorts(directory, config, (port) =>
    Promise.resolve(taken.includes(port) ? 'EADDRINUSE' : undefined),
  );
}

it.each<[string, Record<string, number>, number | undefined, number[], number]>([
  ['the usual port at first', {}, undefined, [], 6443],
  ['any port if the usual one is in use', {}, undefined, [6443], 0],
  ['its last port, although the usual one is free', {}, 40_000, [], 40_000],
  ['any port if its last one is in use', {}, 40_000, [40_000], 0],
  ['its last port with port 0', { port: 0 }, 40_000, [], 40_000],
  ['another port than the usual one with port 0', { port: 0 }, 6443, [], 0],
  ['the port that the user has set', { port: 7000 }, 40_000, [], 7000],
])('the API server takes %s', async (_, settings, last, taken, expected) => {
  await ports({}).remember({ api: last });
  const chosen = ports(settings, taken);
  expect((await chosen.configure()).options.port).toBe(expected);
  expect(chosen.notes).toHaveLength(taken.length);
});

it('forgets a port that is no longer set', async () => {
  await ports({ port: 7000 }).remember({ api: 7000 });
  expect(await ports({}).choose('api')).toBe(6443);
});

it('keeps the port of the dashboard through a start without it', async () => {
  await ports({}).remember({ api: 6443, dashboard: 40_000 });
  await ports({}).remember({ api: 6443 });
  expect(await ports({}).choose('dashboard')).toBe(40_000);
});

it('refuses a port that the user has set and that is in use', async () => {
  await expect(ports({ ingress: true, 'components.ingress.HTTP_PORT': 8080 }, [8080]).configure()).rejects.toThrow(
    'port 8080 is in use by another program; choose one with --ingress-http-port',
  );
});
