import { Controller } from '@nestjs/common';
import { readCopiesReport } from '#images/uploads';
import { operations, type ServerStatus } from '#servers-api/operations';
import { Lifetime } from '../../machine/lifetime';
import { describeFailure, type ModuleStatus } from '../../machine/module-status';
import { AlertsService } from '../alerts/alerts.service';
import { Operation } from '../../machine/api/operation';
import { BackupService } from '../../backups/backup.service';
import { StoreBackupService } from '../../backups/store-backup.service';
import { DashboardDomain } from '../../machine/dashboard/dashboard-domain';
import { FirewallService } from '../../machine/firewall/firewall.service';
import { KeysService } from '../../cluster/keys/keys.service';
import { LocalServer } from '../../machine/local-server';
import { OwnMembership } from '../../cluster/membership/own-membership';
import { OptionalServices } from '../../machine/processes/optional-services';
import { serverStatus } from '../../machine/processes/server-status';
import { ServerSupervisor } from '../../machine/processes/supervisor';
import { SettingsService } from '../../cluster/settings/settings.service';
import { VirtualAddress } from '../../machine/virtual-address/virtual-address';

@Controller()
export class StatusController {
  constructor(
    private readonly local: LocalServer,
    private readonly supervisor: ServerSupervisor,
    private readonly services: OptionalServices,
    private readonly membership: OwnMembership,
    private readonly backups: BackupService,
    private readonly storeBackups: StoreBackupService,
    private readonly virtualAddress: VirtualAddress,
    private readonly keys: KeysService,
    private readonly settings: SettingsService,
    private readonly alerts: AlertsService,
    private readonly firewall: FirewallService,
    private readonly dashboard: DashboardDomain,
    private readonly lifetime: Lifetime,
  ) {}

  @Operation(operations.supervisor.status)
  status(): Promise<ServerStatus> {
    const { services, membership, backups, virtualAddress, keys, settings, alerts } = this;
    const sources = {
      services,
      membership,
      backup: backups,
      'store-backup': this.storeBackups,
      'virtual-address': virtualAddress,
      keys,
      settings,
      alerts,
      firewall: this.firewall,
      dashboard: this.dashboard,
      tasks: { status: () => ({ lines: [], problems: this.lifetime.listTaskProblems(this.local.self.name) }) },
      images: { status: () => this.imageStatus() },
    };
    return serverStatus(this.local, this.supervisor.status(), sources);
  }

  private async imageStatus(): Promise<ModuleStatus> {
    const report = await readCopiesReport(this.local.directory.uploads);
    return {
      lines: report?.images ? [`uploaded images: ${report.images}`] : [],
      problems: describeFailure('uploaded-image-missing', this.local.self.name, ...(report?.problems ?? [])),
    };
  }
}
