import { type BaseDependencies } from '#telemetry';
import { type DiskUsage } from './image-service';
import { type DevicePolicy } from './layers/layer-writer';
import { type Platform } from './registry/platform';
import { type RegistryConfigs } from './registry/endpoints';
import { type RegistryNetwork } from './registry/trust';
import { type ImageLogins } from './logins/image-logins';

/** Limits that protect the node against malicious images. */
export interface ImageLimits {
  /** The size of an unpacked layer, in which sparse files count with their apparent size. */
  readonly layerBytes: number;
  readonly layerEntries: number;
  readonly layers: number;
}

export const defaultLimits: ImageLimits = {
  layerBytes: 64 * 2 ** 30,
  layerEntries: 1_000_000,
  // overlayfs supports 500 layers, and an image volume adds two.
  layers: 498,
};

/** Runs `work` under a machine-wide mutex, like `withHostMutex`. */
export type Mutex = <T>(name: string, work: () => Promise<T>) => Promise<T>;

export interface ImageStoreOptions extends BaseDependencies {
  /** Contains the whole store. Created with mode 0700. Must be on one file system, because files are renamed within it. */
  readonly directory: string;
  readonly mutex: Mutex;
  /** The platform of images to pull. Default: the platform of this machine. */
  readonly platform?: Platform;
  readonly registries?: RegistryConfigs;
  readonly network?: RegistryNetwork;
  /** Default: mirrors get no credentials. */
  readonly mirrorLogins?: ImageLogins;
  readonly limits?: Partial<ImageLimits>;
  /** Default: `ignore`. */
  readonly devices?: DevicePolicy;
  /** Disk usage, which tests may replace. Default: statfs(2) of the directory. */
  readonly disk?: () => Promise<DiskUsage>;
  /** Default: true. If false, for tests, layers may be lost or contain empty files after a power failure. */
  readonly isDurable?: boolean;
}
