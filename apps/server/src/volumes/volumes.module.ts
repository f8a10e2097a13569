import { Module } from '@nestjs/common';
import { ProcessesModule } from '../processes/processes.module';
import { Bandwidth } from './bandwidth';
import { CsiDriver } from './csi-driver';
import { DatabaseVolume } from './database-volume';
import { Housekeeper } from './housekeeper';
import { Mounter } from './mounter';
import { PoolService } from './pool.service';
import { PrimaryController } from './primary.controller';
import { Seeder } from './seeder';
import { StandbyService } from './standby.service';
import { StatusWriter } from './status-writer';
import { VolumeApi } from './volume-api';

/** This server's pool of replicated volumes. It is loaded only with the setting `replicatedVolumes`. */
@Module({
  imports: [ProcessesModule],
  controllers: [PrimaryController],
  providers: [
    Bandwidth,
    CsiDriver,
    DatabaseVolume,
    Housekeeper,
    Mounter,
    PoolService,
    Seeder,
    StandbyService,
    StatusWriter,
    VolumeApi,
  ],
})
export class VolumesModule {}
