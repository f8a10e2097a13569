import { Module } from '@nestjs/common';
import { type Logger } from '#telemetry';
import { type NodeConfig } from '../config';
import { ImagesModule } from '../images/images.module';
import { NodeModule } from '../node/node.module';
import { ProbesModule } from '../probes/probes.module';
import { CONFIG, LOGGER } from '../tokens';
import { VolumeManager } from '../volumes/volume-manager';
import { VolumesModule } from '../volumes/volumes.module';
import { ContainerConfigurator } from './container-configurator';
import { ContainerStarter } from './container-starter';
import { ContainerStopper } from './container-stopper';
import { EarlyAttachments } from './early-attachments';
import { InheritedFiles } from './inherited-files';
import { PodFilesystem } from './pod-filesystem';

/** Configures, starts and stops single containers. */
@Module({
  imports: [NodeModule, ImagesModule, VolumesModule, ProbesModule],
  providers: [
    ContainerConfigurator,
    EarlyAttachments,
    ContainerStarter,
    ContainerStopper,
    InheritedFiles,
    {
      // Undefined on simulated nodes.
      provide: PodFilesystem,
      useFactory: (config: NodeConfig, logger: Logger, volumes?: VolumeManager) =>
        volumes && new PodFilesystem(volumes, config, logger),
      inject: [CONFIG, LOGGER, VolumeManager],
    },
  ],
  exports: [ContainerConfigurator, ContainerStarter, ContainerStopper, EarlyAttachments, InheritedFiles, PodFilesystem],
})
export class ContainersModule {}
