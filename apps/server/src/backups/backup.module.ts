import { Module } from '@nestjs/common';
import { BackupController } from './backup.controller';
import { BackupService } from './backup.service';
import { RECEIVER, RestoreController } from './restore.controller';
import { StoreBackupService } from './store-backup.service';

@Module({
  controllers: [BackupController, RestoreController],
  providers: [
    BackupService,
    StoreBackupService,
    { provide: RECEIVER, inject: [BackupService], useFactory: (backups: BackupService) => () => backups.receiver() },
  ],
  exports: [BackupService, StoreBackupService],
})
export class BackupModule {}
