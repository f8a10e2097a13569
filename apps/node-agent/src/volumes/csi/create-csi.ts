import { type ObjectClient } from '#client';
import { type Clock } from '#machinery';
import { type Logger } from '#telemetry';
import { type ObjectReader } from '../../node/object-reader';
import { CsiVolumes } from './csi-volumes';
import { driverTokens } from './driver-tokens';
import { CsiDrivers } from './drivers';

interface CsiOptions {
  /** See `CsiVolumesOptions.root`. */
  readonly root: string;
  readonly kubeletDirectory?: string;
  readonly nodeName: string;
  readonly client: ObjectClient;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly objects: ObjectReader;
}

/** The CSI drivers of a node and their volumes. `drivers` has to be started and stopped. */
export function createCsi(options: CsiOptions): { readonly drivers: CsiDrivers; readonly volumes: CsiVolumes } {
  const drivers = new CsiDrivers(options);
  const volumes = new CsiVolumes({
    ...options,
    drivers,
    tokens: (context, driver) => driverTokens(context, options, driver),
  });
  return { drivers, volumes };
}
