import path from 'node:path';
import { Module } from '@nestjs/common';
import { type ObjectClient } from '#client';
import { type EventRecorder } from '#controller';
import { type Clock } from '#machinery';
import { type ContainerRuntime } from '#runtime';
import { type Logger } from '#telemetry';
import { type NodeConfig } from '../config';
import { KubeletMetrics } from '../instrumentation/kubelet-metrics';
import { LocalNode } from '../node/local-node';
import { NodeModule } from '../node/node.module';
import { ObjectReader } from '../node/object-reader';
import { CLIENT, CLOCK, CONFIG, LOGGER, RECORDER, RUNTIME } from '../tokens';
import { CsiVolumes } from './csi/csi-volumes';
import { CsiDrivers } from './csi/drivers';
import { DeletedVolumes } from './deleted-volumes';
import { MemoryBacking } from './memory-backing';
import { LocalVolumeSnapshots } from './snapshots/local-snapshots';
import { VolumeManager } from './volume-manager';

/** Undefined on simulated nodes. */
function createVolumeManager(
  { directory, kubeletDirectory, hostRoot, usesHostFilesystem }: NodeConfig,
  client: ObjectClient,
  runtime: ContainerRuntime,
  clock: Clock,
  logger: Logger,
  recorder: EventRecorder,
  metrics: KubeletMetrics,
  { allocatable }: LocalNode,
  objects: ObjectReader,
  csi: CsiVolumes,
): VolumeManager | undefined {
  if (!usesHostFilesystem) return undefined;
  const files = { podLogs: path.join(directory, 'logs'), hostRoot, memory: new MemoryBacking(logger) };
  const services = { client, runtime, clock, recorder, metrics, objects, csi, allocatable: () => allocatable };
  const kubeletPaths = { directory, kubeletDirectory };
  return new VolumeManager(path.join(directory, 'pods'), { ...services, ...files, kubeletPaths });
}

/** Sets up the volumes of pods, and registers CSI drivers. */
@Module({
  imports: [NodeModule],
  providers: [
    CsiDrivers,
    CsiVolumes,
    DeletedVolumes,
    LocalVolumeSnapshots,
    {
      provide: VolumeManager,
      useFactory: createVolumeManager,
      inject: [CONFIG, CLIENT, RUNTIME, CLOCK, LOGGER, RECORDER, KubeletMetrics, LocalNode, ObjectReader, CsiVolumes],
    },
  ],
  exports: [CsiDrivers, DeletedVolumes, LocalVolumeSnapshots, VolumeManager],
})
export class VolumesModule {}
