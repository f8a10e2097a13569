import { type DynamicModule, Module } from '@nestjs/common';
import { type Logger } from '#telemetry';
import { AlertsModule } from './alerts/alerts.module';
import { BackupModule } from './backup/backup.module';
import { DashboardModule } from './dashboard/dashboard.module';
import { FirewallService } from './firewall/firewall.service';
import { KeysModule } from './keys/keys.module';
import { type LocalServer } from './machine/local-server';
import { MachineModule } from './machine/machine.module';
import { MembershipModule } from './membership/membership.module';
import { ProcessesModule } from './processes/processes.module';
import { RemoteModule } from './remote/remote.module';
import { SettingsModule } from './settings/settings.module';
import { StatusController } from './status/status.controller';
import { UpgradeController } from './upgrade/upgrade.controller';
import { VirtualAddressModule } from './virtual-address/virtual-address.module';

@Module({
  imports: [
    ProcessesModule,
    KeysModule,
    MembershipModule,
    BackupModule,
    DashboardModule,
    VirtualAddressModule,
    SettingsModule,
    AlertsModule,
    RemoteModule,
  ],
  controllers: [StatusController, UpgradeController],
  providers: [FirewallService],
})
export class ServerModule {
  static forRoot(local: LocalServer, logger: Logger): DynamicModule {
    const loadVolumes = async (): Promise<DynamicModule> => ({
      module: (await import('./volumes/volumes.module.js')).VolumesModule,
    });
    const volumes = local.config.options.replicatedVolumes === undefined ? [] : [loadVolumes()];
    return { module: ServerModule, imports: [MachineModule.forRoot(local, logger), ...volumes] };
  }
}
