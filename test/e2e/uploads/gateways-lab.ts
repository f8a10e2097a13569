import 'reflect-metadata';
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { createInProcessBus } from '#bus';
import { createBusClient, type ServerAccess } from '#client';
import { endOfArchive, packFile } from '#images/tar';
import { machinePlatform, sendArchives, type SendOptions, type SentImage, UploadsClient } from '#images/uploads';
import { systemClock } from '#machinery';
import { adminRequest, apiServerRequest, createCa, createSigningKey, issueCertificate, type KeyPair } from '#pki';
import { createMemoryStore } from '#store';
import { silentLogger } from '#telemetry';
import { createGateway, type RunningGateway } from '../../../apps/gateway/src/gateway';
import { configOf } from './layers';

const addresses = ['127.0.0.21', '127.0.0.22', '127.0.0.23'];
const port = 16443;

/** The gateways of three servers in this process, on one store. Each user's token is their name. */
export class GatewaysLab {
  readonly directory = mkdtempSync(join(tmpdir(), 'nestor-uploads-'));
  /** Added to the gateways' time of day. */
  skippedMs = 0;
  private readonly effects = { clock: systemClock, random: Math.random };
  private readonly store = createMemoryStore({ clock: systemClock, logger: silentLogger() });
  private readonly bus = createInProcessBus(this.effects);
  readonly client = createBusClient({ ...this.effects, bus: this.bus, user: 'admin', userAgent: 'test' });
  private readonly gateways = new Map<number, RunningGateway>();
  private ca!: KeyPair;

  async startAll(): Promise<void> {
    this.ca ??= await createCa('test', Date.now());
    writeFileSync(join(this.directory, 'servers'), JSON.stringify(addresses.map((address) => ({ address }))));
    for (const index of addresses.keys()) if (!this.gateways.has(index)) await this.start(index);
  }

  async stop(...indexes: number[]): Promise<void> {
    for (const index of indexes) {
      await this.gateways.get(index)?.stop();
      this.gateways.delete(index);
    }
  }

  async destroy(): Promise<void> {
    await this.stop(0, 1, 2);
    await this.bus.close();
    await this.store.close();
    rmSync(this.directory, { recursive: true });
  }

  access(index: number, token = 'admin'): ServerAccess {
    return { server: `https://${addresses[index]}:${port}`, ca: this.ca.certificatePem, token };
  }

  path(index: number, ...parts: string[]): string {
    return join(this.directory, `${index}`, ...parts);
  }

  blobs(index: number, namespace: string): string[] {
    const folder = this.path(index, namespace);
    return existsSync(folder) ? readdirSync(folder).map((name) => `sha256:${name}`) : [];
  }

  /** Uploads the image `app`. Pauses between attempts take no time. */
  async upload(
    namespace: string,
    layers: readonly Buffer[],
    {
      user = 'admin',
      config = configOf(layers),
      ...options
    }: Partial<SendOptions> & { user?: string; config?: Buffer } = {},
  ): Promise<SentImage> {
    const manifest = [{ Config: 'config', RepoTags: ['app'], Layers: layers.map((_, index) => `${index}`) }];
    const files = {
      ...Object.fromEntries(layers.entries()),
      config,
      'manifest.json': Buffer.from(JSON.stringify(manifest)),
    };
    const archive = Readable.from([
      ...Object.entries(files).flatMap(([name, content]) => packFile(name, content)),
      endOfArchive,
    ]);
    const images = sendArchives([archive], undefined, {
      connect: async () => new UploadsClient(this.access(0, user), namespace),
      platforms: [machinePlatform()],
      scratch: mkdtempSync(join(this.directory, 'scratch-')),
      clock: { ...systemClock, setTimer: (_, callback) => systemClock.setTimer(0, callback) },
      onProgress: () => undefined,
      note: () => undefined,
      ...options,
    });
    return (await images.next()).value as SentImage;
  }

  private async start(index: number): Promise<void> {
    const { ca, store, bus } = this;
    const names = { serviceAddress: '10.96.0.1', clusterDomain: 'cluster.local', ipAddresses: addresses };
    const peer = await issueCertificate(ca, adminRequest(), Date.now());
    const groups = { admin: ['system:masters'], ann: [], 'system:node:one': ['system:nodes'] };
    const cluster = { file: join(this.directory, 'servers'), gateway: this.access(index).server };
    const gateway = await createGateway(
      {
        host: addresses[index]!,
        port,
        tls: { ...(await issueCertificate(ca, apiServerRequest(names), Date.now())), clientCaPem: ca.certificatePem },
        serviceCidrs: ['10.96.0.0/16'],
        nodePortRange: [30000, 32767],
        serviceAccounts: { issuer: 'https://test', keyPem: createSigningKey(), audiences: ['https://test'] },
        groupsOf: () => groups.admin,
        tokens: Object.entries(groups).map(([user, own]) => ({ token: user, user, uid: user, groups: own })),
        agents: () => ({ ...peer, caPem: ca.certificatePem }),
        uploads: { directory: this.path(index), limitBytes: 4 * 2 ** 20, unusedMs: 600_000, cluster },
      },
      { store, bus, clock: { ...systemClock, now: () => Date.now() + this.skippedMs }, logger: silentLogger() },
    );
    this.gateways.set(index, gateway);
  }
}
