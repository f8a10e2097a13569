import { type ObjectClient } from '#client';
import { healthPorts } from '#cluster';
import { type InformerDump } from '#controller';
import { electedComponents } from '../../../apps/components';
import { informersAgree } from '../../processes/cluster/agreement';
import { eventually } from '../../tools/eventually';
import { type ServersLab } from '../servers-lab';
import { httpGet, SERVERS, WORKER } from './loaded-cluster';
import { Tunnels } from './tunnels';

/** A broker of version 2.9 notices a lost client or route only at TCP's next retransmission, after up to two minutes. */
const SETTLE_MS = 180_000;
const controllers = electedComponents('servers').map(({ name }) => name);

/** Checks that each component has exactly one connection to the bus, and that each broker has a route to both others. */
export async function expectWholeBus(lab: ServersLab): Promise<void> {
  const monitor = async <T>(host: string, page: string): Promise<T> =>
    JSON.parse(await lab.must(host, `busybox wget -Y off -qO- http://127.0.0.1:${healthPorts.nats}/${page}`)) as T;
  const wanted = SERVERS.flatMap((host) =>
    ['gateway', 'node-agent', 'dns', ...controllers].map((name) => `${name} on ${host}`),
  );
  await eventually(async () => {
    const names: string[] = [];
    for (const host of SERVERS) {
      const { connections } = await monitor<{ connections: { name: string }[] }>(host, 'connz');
      names.push(...connections.map(({ name }) => name));
      const { routes } = await monitor<{ routes: { remote_id: string }[] }>(host, 'routez');
      expect([host, new Set(routes.map((route) => route.remote_id)).size]).toEqual([host, SERVERS.length - 1]);
    }
    expect(names.sort()).toEqual([...wanted, `node-agent on ${WORKER}`].sort());
  }, SETTLE_MS);
}

/** Compares the informers of the servers' controllers and node agents with the API. Resolves with their number. */
export async function expectAgreeingCaches(lab: ServersLab, api: ObjectClient): Promise<number> {
  const processes = new Map<string, () => Promise<string>>();
  const all = await Promise.all(SERVERS.map((host) => Tunnels.from(lab, host)));
  try {
    for (const [index, tunnels] of all.entries()) {
      const host = SERVERS[index];
      const [shared, agent, dns] = await Promise.all(
        [healthPorts.controllers, healthPorts['node-agent'], healthPorts.dns].map((port) =>
          tunnels.to(`127.0.0.1:${port}`),
        ),
      );
      processes.set(`node-agent on ${host}`, () => httpGet(agent!, '/debug/informers'));
      processes.set(`dns on ${host}`, () => httpGet(dns!, '/debug/informers'));
      for (const name of controllers)
        processes.set(`${name} on ${host}`, () => httpGet(shared!, `/debug/informers/${name}`));
    }
    const informers = async (name: string): Promise<Record<string, InformerDump>> => {
      const dumps = JSON.parse(await processes.get(name)!()) as Record<string, InformerDump>;
      // Leases change several times a second, so no two reads are equal.
      return Object.fromEntries(Object.entries(dumps).filter(([key]) => !key.startsWith('leases.')));
    };
    return await informersAgree({ processes, informers }, api);
  } finally {
    for (const tunnels of all) tunnels.close();
  }
}
