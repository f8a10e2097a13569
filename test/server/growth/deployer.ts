import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Server } from 'node:net';
import { join } from 'node:path';
import { pipeline, Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { resources } from '#api';
import { type ClosableObjectClient, createKubeconfigClient } from '#client';
import { readCredentials } from '#cluster';
import { UploadsClient } from '#images/uploads';
import { pollUntil, systemClock } from '#machinery';
import { configOf } from '../../e2e/uploads/layers';
import { digestOf, makeTar } from '../../engine/runtime/images/made-image';
import { type ServersLab, START_MS } from '../servers-lab';

/** Runs on the laptop, and connects a Unix socket to the API. */
const RELAY = `net.createServer((socket) => stream.pipeline(socket, net.connect({ port: 6443, host: "10.0.0.11", noDelay: true }), socket, () => {}))
  .listen(process.argv[1], () => console.log("listening"))`;

/** Uploads images to host1 and rolls them out, from this process: a command for each step would cost more than the server's work. */
export class Deployer {
  private readonly base = makeTar([{ name: 'bin/busybox', mode: 0o755, content: readFileSync('/bin/busybox') }]);

  private constructor(
    private readonly relay: Server,
    private readonly uploads: UploadsClient,
    private readonly client: ClosableObjectClient,
  ) {}

  static async connect(lab: ServersLab, laptop: string): Promise<Deployer> {
    const path = join(lab.directory, 'api.sock');
    await lab.start(laptop, `exec node -e '${RELAY}' ${path}`).printed(/listening/);
    // The clients report broken connections themselves.
    const relay = createServer({ noDelay: true }, (socket) => pipeline(socket, connect(path), socket, () => undefined));
    await once(relay.listen(0, '127.0.0.1'), 'listening');
    const server = `https://127.0.0.1:${(relay.address() as AddressInfo).port}`;
    const access = {
      ...(await readCredentials({ dataDir: lab.directory, kubeconfig: join(lab.directory, 'kubeconfig') })),
      server,
    };
    return new Deployer(
      relay,
      new UploadsClient(access, 'default'),
      createKubeconfigClient(access, { userAgent: 'test' }),
    );
  }

  /** The release's own layer has 2 MiB, and 128 KiB when compressed. */
  async upload(app: string, release: number): Promise<void> {
    const top = await makeTar([
      { name: 'www/index.html', content: Buffer.from(`${release}`) },
      { name: 'www/code', content: Buffer.concat([randomBytes(2 ** 17)], 2 ** 21) },
    ]);
    const layers = [await this.base, top];
    const config = configOf(layers);
    const request = { id: digestOf(config), names: [`docker.io/library/${app}:latest`] };
    await this.uploads.upload(request.id, Readable.from([config]));
    for (const layer of release === 0 ? layers : [top])
      await this.uploads.upload(digestOf(layer), Readable.from([gzipSync(layer, { level: 1 })]));
    expect(await this.uploads.commit(request)).toMatchObject({ missing: [] });
  }

  /** Resolves when the Deployment's only pod runs the latest upload. */
  async rollOut(name: string, release: number): Promise<void> {
    const key = { namespace: 'default', name };
    const patch = { spec: { template: { metadata: { annotations: { release: `${release}` } } } } };
    await this.client.patch(resources.deployments, key, 'merge', patch);
    const isComplete = await pollUntil(systemClock, { timeoutMs: START_MS, intervalMs: 200 }, async () => {
      const { metadata, status = {} } = await this.client.get(resources.deployments, key);
      const counts = [status.replicas, status.updatedReplicas, status.availableReplicas];
      return status.observedGeneration === metadata?.generation && counts.every((count) => count === 1);
    });
    if (!isComplete) throw new Error(`release ${release} of ${name} was not rolled out`);
  }

  async close(): Promise<void> {
    await this.client.close();
    this.relay.close();
  }
}
