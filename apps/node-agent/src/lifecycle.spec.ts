import { once } from 'node:events';
import fs from 'node:fs/promises';
import net, { type AddressInfo } from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { resources } from '#api';
import { readSettings } from '#process';
import { type NodeAgentConfig } from './config';
import { ImageCollector } from './images/image-collector';
import { LogShipper } from './logs/shipping/log-shipper';
import { NodeMetrics } from './metrics/node-metrics';
import { UsageReporter } from './metrics/usage-reporter';
import { nodeConfigOf, nodeSettings } from './node-settings';
import { LocalNode } from './node/local-node';
import { NodeReporter } from './node/node-reporter';
import { PressureEvictor } from './pods/eviction/pressure-evictor';
import { StorageEvictor } from './pods/eviction/storage-evictor';
import { NodeWatcher } from './pods/node-watcher';
import { PodManager } from './pods/worker/pod-manager';
import { NodeServer } from './server/server';
import { AgentHarness } from './testing/agent-harness';
import { CsiDrivers } from './volumes/csi/drivers';
import { DeletedVolumes } from './volumes/deleted-volumes';

let harness: AgentHarness;
let dataDir: string;
let renewalListeners: number;
let close: jest.SpyInstance;

beforeEach(async () => {
  harness = new AgentHarness();
  dataDir = await fs.mkdtemp(path.join(os.tmpdir(), 'agent-'));
  renewalListeners = 0;
  close = jest.spyOn(harness.runtime, 'close');
});
afterEach(async () => {
  jest.restoreAllMocks();
  await harness.bus.close();
  await fs.rm(dataDir, { recursive: true });
});

/** A node with everything that can run: a server, CSI, both evictors. */
function start(changes: Partial<NodeAgentConfig> = {}, port = 0): Promise<unknown> {
  const onRenewed = () => {
    renewalListeners++;
    return () => {
      renewalListeners--;
    };
  };
  const keys = { certificatePem: '', keyPem: '', clientCaPem: '', loadsCertificateLazily: true };
  const { eviction } = nodeConfigOf(readSettings(nodeSettings, {}));
  const server = { host: '127.0.0.1', port, onRenewed, ...keys };
  return harness.start({ dataDir, usesHostFilesystem: true, eviction, server, ...changes });
}

const listeningServers = (): number =>
  process.getActiveResourcesInfo().filter((name) => name === 'TCPServerWrap').length;

async function expectNothingLeft(serversBefore: number): Promise<void> {
  const { cluster } = harness;
  await harness.run(0);
  expect(close).toHaveBeenCalledTimes(1);
  expect({ timers: cluster.clock.pending, renewalListeners, servers: listeningServers() }).toEqual({
    timers: 0,
    renewalListeners: 0,
    servers: serversBefore,
  });
  cluster.add(harness.pod('web'));
  cluster.takeWrites();
  await harness.run(60_000);
  expect([harness.runtime.takeCalls(), cluster.takeWrites()]).toEqual([[], []]);
}

describe('a start that fails stops what has started', () => {
  const failing = <Provider extends object>(type: { name: string; prototype: Provider }, hook: keyof Provider) =>
    [type.name, hook, type.prototype] as const;

  it.each<readonly [string, PropertyKey, object]>([
    failing(LocalNode, 'onModuleInit'),
    failing(NodeMetrics, 'onModuleInit'),
    failing(NodeServer, 'onModuleInit'),
    failing(NodeWatcher, 'onModuleInit'),
    failing(NodeReporter, 'onApplicationBootstrap'),
    failing(ImageCollector, 'onApplicationBootstrap'),
    failing(UsageReporter, 'onApplicationBootstrap'),
    failing(LogShipper, 'onApplicationBootstrap'),
    failing(CsiDrivers, 'onApplicationBootstrap'),
    failing(StorageEvictor, 'onApplicationBootstrap'),
    failing(PressureEvictor, 'onApplicationBootstrap'),
    failing(PodManager, 'onApplicationBootstrap'),
  ])('in %s.%s', async (_name, hook, prototype) => {
    const servers = listeningServers();
    jest.spyOn(prototype as { hook(): Promise<void> }, hook as 'hook').mockRejectedValue(new Error('injected'));
    await expect(start()).rejects.toThrow('injected');
    await expectNothingLeft(servers);
  });

  it('when the port is in use', async () => {
    const other = net.createServer().listen(0, '127.0.0.1');
    await once(other, 'listening');
    try {
      const servers = listeningServers();
      await expect(start({}, (other.address() as AddressInfo).port)).rejects.toThrow('EADDRINUSE');
      await expectNothingLeft(servers);
    } finally {
      await once(other.close(), 'close');
    }
  });

  it.each<[string, Partial<NodeAgentConfig>, string]>([
    ['the data directory cannot be created', { dataDir: __filename }, 'ENOTDIR'],
    ['a provider rejects the configuration', { allowedUnsafeSysctls: ['vm.swappiness'] }, 'ALLOWED_UNSAFE_SYSCTLS'],
  ])('when %s', async (_cause, config, message) => {
    const servers = listeningServers();
    await expect(start(config)).rejects.toThrow(message);
    await expectNothingLeft(servers);
  });
});

it('stops all other providers if one fails to stop, and reports the failure', async () => {
  const servers = listeningServers();
  await start();
  const { onModuleDestroy } = DeletedVolumes.prototype;
  jest.spyOn(DeletedVolumes.prototype, 'onModuleDestroy').mockImplementation(async function (this: DeletedVolumes) {
    await onModuleDestroy.call(this);
    throw new Error('injected');
  });
  await expect(harness.agent!.stop()).rejects.toThrow('injected');
  await expectNothingLeft(servers);
});

it('shares no pods or addresses between the nodes of a process', async () => {
  const other = new AgentHarness();
  await Promise.all([harness.start({ maxPods: 1 }), other.start({ maxPods: 1 })]);
  for (const [index, node] of [harness, other].entries()) {
    node.cluster.add(node.pod(`web-${index}`));
    await node.run(100);
    expect(node.status(`web-${index}`)).toMatchObject({ phase: 'Running', podIP: '10.0.1.2' });
  }
  await harness.stop();
  await other.cluster.client.delete(resources.pods, { namespace: 'default', name: 'web-1' });
  await other.run(100);
  expect(other.runtime.running('main')).toBeUndefined();
  await other.stop();
});

it("keeps a deleted pod's directory until its cgroup is gone, so that the next agent finds it", async () => {
  await harness.start({ dataDir, usesHostFilesystem: true });
  harness.cluster.add(harness.pod('web'));
  for (let i = 0; i < 50_000 && harness.status('web').phase !== 'Running'; i++) await harness.run(1);
  let directories: string[] | undefined;
  jest.spyOn(harness.runtime.podCgroups, 'remove').mockImplementation(async () => {
    directories ??= await fs.readdir(path.join(dataDir, 'nodes/n1/pods'));
  });
  await harness.cluster.client.delete(resources.pods, { namespace: 'default', name: 'web' }, { gracePeriodSeconds: 0 });
  for (let i = 0; i < 50_000 && directories === undefined; i++) await harness.run(1);
  await harness.agent?.stop();
  expect(directories).toEqual(['uid-web']);
});
