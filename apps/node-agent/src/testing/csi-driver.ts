import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import path from 'node:path';
import { Server, ServerCredentials, type ServiceError, type UntypedHandleCall } from '@grpc/grpc-js';
import { NodeCapability, nodeService, registrationService } from '#protocols/csi';

interface CsiDriverOptions {
  readonly name: string;
  /** The node agent's `plugins_registry`. */
  readonly registry: string;
  /** The path of its socket that the driver reports. Default: none. */
  readonly endpoint?: string;
  /** Where the driver has its volumes, each in a directory with the volume's handle. Absent: it mounts nothing. */
  readonly data?: string;
}

type Request = Readonly<Record<string, unknown>>;

/** A CSI driver for tests. Its volumes are directories that it bind-mounts. It speaks gRPC on a socket, like any other driver. */
export class CsiDriver {
  /** Calls of the node agent, oldest first. */
  readonly calls: { readonly method: string; readonly request: Request }[] = [];
  /** Errors that the driver responds with, by method. */
  readonly failures = new Map<string, Pick<ServiceError, 'code' | 'details'>>();
  private readonly server = new Server();

  constructor(private readonly options: CsiDriverOptions) {
    const { name, data, endpoint = '' } = options;
    const handler = (method: string, reply: (request: never) => object): UntypedHandleCall =>
      ((call: { request: Request }, done: (error: Error | null, response?: object) => void) => {
        this.calls.push({ method, request: call.request });
        const failure = this.failures.get(method);
        if (failure !== undefined) return done(Object.assign(new Error(failure.details), failure));
        try {
          done(null, reply(call.request as never));
        } catch (error) {
          done(error as Error);
        }
      }) as UntypedHandleCall;
    const capabilities = [NodeCapability.STAGE_UNSTAGE_VOLUME, NodeCapability.EXPAND_VOLUME].map((type) => ({
      type: { $case: 'rpc', rpc: { type } },
    }));
    this.server.addService(registrationService, {
      getInfo: handler('getInfo', () => ({ type: 'CSIPlugin', name, endpoint, supportedVersions: ['1.0.0'] })),
      notifyRegistrationStatus: handler('notifyRegistrationStatus', () => ({})),
    });
    this.server.addService(nodeService, {
      nodeGetInfo: handler('nodeGetInfo', () => ({
        nodeId: 'machine-1',
        maxVolumesPerNode: 8n,
        accessibleTopology: { segments: { 'topology.example.com/rack': 'r1' } },
      })),
      nodeGetCapabilities: handler('nodeGetCapabilities', () => ({ capabilities })),
      nodeStageVolume: handler('nodeStageVolume', ({ volumeId, stagingTargetPath }: Staging) => {
        if (data === undefined) return {};
        mkdirSync(path.join(data, volumeId), { recursive: true });
        return bind(path.join(data, volumeId), stagingTargetPath);
      }),
      nodePublishVolume: handler('nodePublishVolume', ({ stagingTargetPath, targetPath }: Publishing) => {
        mkdirSync(targetPath, { recursive: true });
        return data === undefined ? {} : bind(stagingTargetPath, targetPath);
      }),
      nodeUnpublishVolume: handler('nodeUnpublishVolume', ({ targetPath }: Publishing) => unbind(targetPath)),
      nodeExpandVolume: handler('nodeExpandVolume', () => ({ capacityBytes: 0n })),
      nodeUnstageVolume: handler('nodeUnstageVolume', ({ stagingTargetPath }: Staging) => unbind(stagingTargetPath)),
    });
  }

  /** Resolves when the node agent can register the driver. */
  async start(): Promise<void> {
    rmSync(this.socket, { force: true });
    await new Promise<void>((resolve, reject) => {
      this.server.bindAsync(`unix:${this.socket}`, ServerCredentials.createInsecure(), (error) => {
        if (error === null) resolve();
        else reject(error);
      });
    });
  }

  stop(): void {
    this.server.forceShutdown();
    rmSync(this.socket, { force: true });
  }

  private get socket(): string {
    return path.join(this.options.registry, `${this.options.name}-reg.sock`);
  }
}

interface Staging {
  readonly volumeId: string;
  readonly stagingTargetPath: string;
}

interface Publishing {
  readonly stagingTargetPath: string;
  readonly targetPath: string;
}

function isMounted(target: string): boolean {
  return readFileSync('/proc/self/mountinfo', 'utf8').includes(` ${realpathSync(target)} `);
}

/** Idempotent, as CSI requires. */
function bind(source: string, target: string): object {
  if (!isMounted(target)) execFileSync('mount', ['--bind', source, target]);
  return {};
}

function unbind(target: string): object {
  if (existsSync(target) && isMounted(target)) execFileSync('umount', [target]);
  return {};
}
