import { Module } from '@nestjs/common';
import { ProcessesModule } from '../../machine/processes/processes.module';
import { ReplicationBandwidth } from './bandwidth';
import { CsiDriver } from './csi-driver';
import { DatabaseVolume } from './database-volume';
import { PoolHousekeeper } from './housekeeper';
import { VolumeMounter } from './mounter';
import { PoolService } from './pool.service';
import { PrimaryController } from './primary.controller';
import { VolumeSeeder } from './seeder';
import { StandbyService } from './standby.service';
import { VolumeStatusWriter } from './status-writer';
import { VolumeApi } from './volume-api';

/** This server's pool of replicated volumes. It is loaded only with the setting `replicatedVolumes`. */
@Module({
  imports: [ProcessesModule],
  controllers: [PrimaryController],
  providers: [
    ReplicationBandwidth,
    CsiDriver,
    DatabaseVolume,
    PoolHousekeeper,
    VolumeMounter,
    PoolService,
    VolumeSeeder,
    StandbyService,
    VolumeStatusWriter,
    VolumeApi,
  ],
})
export class VolumesModule {}
