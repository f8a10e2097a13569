import { Controller } from '@nestjs/common';
import { Operation } from '../api/operation';
import { BackupService } from '../backup/backup.service';
import { KeysService } from '../keys/keys.service';
import { LocalServer } from '../machine/local-server';
import { OwnMembership } from '../membership/own-membership';
import { OptionalServices } from '../processes/optional-services';
import { serverStatus, type ServerStatus } from '../processes/server-status';
import { Supervisor } from '../processes/supervisor';
import { VirtualAddress } from '../virtual-address/virtual-address';

@Controller('supervisor')
export class StatusController {
  constructor(
    private readonly local: LocalServer,
    private readonly supervisor: Supervisor,
    private readonly services: OptionalServices,
    private readonly membership: OwnMembership,
    private readonly backups: BackupService,
    private readonly virtualAddress: VirtualAddress,
    private readonly keys: KeysService,
  ) {}

  @Operation('status')
  status(): Promise<ServerStatus> {
    const { services, membership, backups, virtualAddress, keys } = this;
    const sources = { services, membership, backup: backups, 'virtual-address': virtualAddress, keys };
    return serverStatus(this.local, this.supervisor.status(), sources);
  }
}
