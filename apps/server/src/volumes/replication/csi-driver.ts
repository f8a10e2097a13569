import { mkdir, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { type handleUnaryCall, Server, ServerCredentials, status } from '@grpc/grpc-js';
import { Injectable, type OnApplicationBootstrap, type OnApplicationShutdown } from '@nestjs/common';
import { errorMessage } from '#machinery';
import { NodeCapability, nodeService, registrationService, UsageUnit } from '#protocols/csi';
import { replicated } from '#volumes/replicated';
import { LocalServer } from '../../machine/local-server';
import { VolumeMounter } from './mounter';
import { PoolService } from './pool.service';

/** The fields that this driver reads. Each request has some of them. */
interface Request {
  readonly volumeId: string;
  readonly stagingTargetPath: string;
  readonly targetPath: string;
  readonly readonly: boolean;
}

/** The node service of the CSI driver, through which the node agent mounts replicated volumes like any others. */
@Injectable()
export class CsiDriver implements OnApplicationBootstrap, OnApplicationShutdown {
  private readonly server = new Server();

  constructor(
    private readonly local: LocalServer,
    private readonly pool: PoolService,
    private readonly mounter: VolumeMounter,
  ) {}

  async onApplicationBootstrap(): Promise<void> {
    const { server, mounter } = this;
    const { directory, self } = this.local;
    const capabilities = [NodeCapability.STAGE_UNSTAGE_VOLUME, NodeCapability.GET_VOLUME_STATS].map((type) => ({
      type: { $case: 'rpc', rpc: { type } },
    }));
    server.addService(registrationService, {
      getInfo: handler(() => ({
        type: 'CSIPlugin',
        name: replicated.driver,
        endpoint: '',
        supportedVersions: ['1.0.0'],
      })),
      // The node agent logs a failure, and tries again.
      notifyRegistrationStatus: handler(() => ({})),
    });
    server.addService(nodeService, {
      nodeGetInfo: handler(() => ({ nodeId: self.name, maxVolumesPerNode: 0n })),
      nodeGetCapabilities: handler(() => ({ capabilities })),
      nodeStageVolume: handler(({ volumeId, stagingTargetPath }) => mounter.mount(volumeId, stagingTargetPath)),
      nodePublishVolume: handler(({ stagingTargetPath, targetPath, readonly }) =>
        mounter.bind(stagingTargetPath, targetPath, readonly),
      ),
      nodeUnpublishVolume: handler(({ targetPath }) => mounter.unmount(targetPath)),
      nodeUnstageVolume: handler(({ stagingTargetPath }) =>
        mounter.unmount(stagingTargetPath).then(() => this.pool.requests.tick()),
      ),
      nodeGetVolumeStats: handler(({ volumeId }) => this.measure(volumeId)),
    });
    const socket = join(directory.nodes, self.name, 'plugins_registry', 'pool');
    await mkdir(dirname(socket), { recursive: true, mode: 0o750 });
    await rm(socket, { force: true });
    await promisify(server.bindAsync.bind(server))(`unix:${socket}`, ServerCredentials.createInsecure());
  }

  onApplicationShutdown(): void {
    this.server.forceShutdown();
  }

  private measure(volume: string): object {
    const { disk, copies } = this.pool.require();
    const used = disk.quotas.describe(volume).usedBytes;
    const total = copies.specs.get(volume)?.bytes;
    if (used === undefined || total === undefined) throw new Error(`the volume ${volume} has not been measured`);
    return {
      usage: [
        {
          unit: UsageUnit.BYTES,
          total: BigInt(total),
          used: BigInt(used),
          available: BigInt(Math.max(0, total - used)),
        },
      ],
    };
  }
}

function handler(respond: (request: Request) => object | Promise<void>): handleUnaryCall<Request, object> {
  return ({ request }, done) => {
    Promise.resolve(request)
      .then<object | void>(respond)
      .then(
        (response) => done(null, response ?? {}),
        (error: unknown) => done({ code: status.UNAVAILABLE, details: errorMessage(error) }),
      );
  };
}
