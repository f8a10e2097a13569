/** @needs root postgres */
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Agent, fetch } from 'undici';
import { systemClock } from '#machinery';
import { LocalServer, openDatabase } from '#postgres';
import { silentLogger } from '#telemetry';
import { eventually } from '../../tools/eventually';
import { NestorCluster } from '../../tools/nestor';
import { onlyInLongRun } from '../../tools/run-settings';

/** The stored rows grow older with every run. */
const forever = '200000h';
const env = { EVENT_RETENTION: forever, CHANGE_RETENTION: forever, LOGS_RETENTION: forever };
/** The volume belongs to the node of this name. */
const within = ['unshare', '--uts', 'sh', '-c', 'hostname old-node && exec "$@"', '-'];

const script = `console.log(fs.readFileSync('/notes/2026/note', 'utf8'), fs.statSync('/notes/2026/note').mode.toString(8))`;
const reader = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'reader' },
  spec: {
    restartPolicy: 'Never',
    containers: [
      {
        name: 'reader',
        image: 'nestor.local/node',
        command: ['node', '-e', script],
        volumeMounts: [{ name: 'notes', mountPath: '/notes' }],
      },
    ],
    volumes: [{ name: 'notes', persistentVolumeClaim: { claimName: 'notes' } }],
  },
};

async function restoreDump(home: string, file: string): Promise<void> {
  const common = { clock: systemClock, logger: silentLogger() };
  const server = new LocalServer({ directory: join(home, 'postgres'), ...common });
  try {
    const { source, stop } = await openDatabase({ server, schema: 'restore', entities: [], migrations: [], ...common });
    await source.query(readFileSync(file, 'utf8')).finally(stop);
  } finally {
    await server.stop();
  }
}

/** The oldest and the newest. The long tests open the versions between them. */
const VERSIONS_OF_GATE = ['862ee5ad', 'e7273154'];

for (const version of readdirSync(__dirname).filter((name) => existsSync(join(__dirname, name, 'postgres.sql'))))
  onlyInLongRun(() => describeVersion(version), !VERSIONS_OF_GATE.includes(version));

function describeVersion(version: string): void {
  describe(`volumes, history and logs of commit ${version}`, () => {
    const cluster = new NestorCluster({ runtime: 'fake', dashboard: true, logs: true, env, within });
    const kubectl = (command: string): Promise<string> => cluster.kubectl(...command.split(' '));
    let dispatcher: Agent;
    let history: (query: string) => Promise<unknown>;

    beforeAll(async () => {
      execFileSync('tar', ['-xzpf', join(__dirname, version, 'data.tar.gz'), '-C', cluster.home]);
      await restoreDump(cluster.home, join(__dirname, version, 'postgres.sql'));
      const [url] = /https:\/\/localhost:\d+/.exec((await cluster.up()).stdout) ?? [];
      dispatcher = new Agent({ connect: { ca: readFileSync(join(cluster.home, 'pki/ca.crt')) } });
      const body = JSON.stringify({ kubeconfig: readFileSync(cluster.kubeconfig, 'utf8') });
      const headers = { 'content-type': 'application/json' };
      const session = await fetch(`${url}/api/session`, { method: 'POST', headers, body, dispatcher });
      const cookie = session.headers.get('set-cookie')?.split(';')[0] ?? '';
      history = async (query) => {
        const address = `${url}/api/history/${query}&namespace=default&since=${forever}`;
        return (await fetch(address, { headers: { cookie }, dispatcher })).json();
      };
    });
    afterAll(async () => {
      await dispatcher.destroy();
      await cluster.purge();
      rmSync(cluster.home, { recursive: true, force: true });
    });

    it('has the events of a pod that is gone', async () => {
      const started = expect.objectContaining({ reason: 'Started' }) as unknown;
      expect(await history('events?name=writer')).toMatchObject({
        items: expect.arrayContaining([started]) as unknown,
      });
    });

    it('has the changes of a Secret, without its annotations', async () => {
      const hidden = (team: string): object => ({ metadata: { labels: { team }, annotations: '(hidden)' } });
      const changes = await history('changes?name=copied');
      expect(changes).toMatchObject({
        items: [
          { verb: 'delete', changes: [{ before: hidden('office') }] },
          { changes: [{ path: 'metadata.labels.team', before: 'shop', after: 'office' }] },
          { changes: [{ path: 'metadata.annotations["example.com/password"]', after: '(hidden)' }] },
          { verb: 'create', changes: [{ after: hidden('shop') }] },
        ],
      });
      expect(JSON.stringify(changes)).not.toContain('not a secret');
    });

    it('finds the log lines of a pod that is gone', async () => {
      const search = async (query: string): Promise<string> =>
        (await cluster.nestor('logs', query, '--pod=writer', `--since=${forever}`, '--output=raw')).stdout;
      expect(await search('note')).toBe('wrote a note: Füße, 店\n');
      expect(await search('level:error')).toBe('ERROR nothing is wrong\n');
    });

    it('mounts the local volume with its files', async () => {
      // The images of these pods do not exist.
      await kubectl('delete -n shop deployments,replicasets,statefulsets,daemonsets,pods --all --force');
      await cluster.nestor('down');
      await new NestorCluster({ runtime: 'native', home: cluster.home, env, within }).up();
      await cluster.kubectlWith(JSON.stringify(reader), 'create', '-f', '-');
      await eventually(async () => expect(await kubectl('logs reader')).toBe('Füße, 店 100640\n'), 60_000);
    });
  });
}
