import { Controller } from '@nestjs/common';
import { gatewayTls, version } from '#cluster';
import { systemClock } from '#machinery';
import { publicKeyPin } from '#pki';
import {
  type Admission,
  type Applicant,
  type Hello,
  type Invitation,
  type Lineage,
  type LogEnd,
  operations,
  type ProbeResult,
  type TokenRequest,
} from '#servers-api/operations';
import { type PoolRecords } from '#volumes/replicated';
import { Operation } from '../../machine/api/operation';
import { LocalServer } from '../../machine/local-server';
import { ServerList } from '../../machine/server-list';
import { ServerStore } from '../../machine/server-store';
import { readRecords } from '../../volumes/pool/pool-files';
import { ServerAdmissions } from './admission';
import { ServerFencing } from './fencing';
import { formatJoinToken, issueCredential } from './join-token';
import { readLogEnd } from './lineage';
import { OwnMembership } from './own-membership';

/** A machine that joins has no certificate yet. `ServerAdmissions` checks the token in its requests. */
@Controller()
export class MembershipController {
  constructor(
    private readonly local: LocalServer,
    private readonly servers: ServerList,
    private readonly store: ServerStore,
    private readonly admissions: ServerAdmissions,
    private readonly membership: OwnMembership,
    private readonly fencing: ServerFencing,
  ) {}

  @Operation(operations.membership.hello)
  hello(): Hello {
    return { version, time: systemClock.now(), caPem: gatewayTls(this.local.directory, 'tls').caPem };
  }

  @Operation(operations.membership.check)
  check(applicant: Applicant): Promise<Invitation> {
    return this.admissions.check(applicant);
  }

  @Operation(operations.membership.probe)
  probe(applicant: Applicant): Promise<ProbeResult> {
    return this.admissions.probe(applicant);
  }

  @Operation(operations.membership.admit)
  admit(applicant: Applicant): Promise<Admission> {
    return this.admissions.admit(applicant);
  }

  @Operation(operations.membership.withdraw)
  withdraw(applicant: Applicant): Promise<void> {
    return this.admissions.withdraw(applicant);
  }

  @Operation(operations.membership.token)
  async token({ ttlMs }: TokenRequest): Promise<string> {
    return formatJoinToken({
      addresses: this.servers.current().map(({ address }) => address),
      caHash: publicKeyPin(gatewayTls(this.local.directory, 'tls').caPem),
      credential: await this.store.use((store) => issueCredential(store, systemClock.now(), ttlMs)),
    });
  }

  @Operation(operations.membership.lineage)
  lineage(other: Lineage): Promise<Lineage> {
    return this.fencing.receive(other);
  }

  @Operation(operations.membership.logEnd)
  logEnd(): Promise<LogEnd> {
    return readLogEnd(this.local);
  }

  @Operation(operations.membership.copies)
  copies(): Promise<PoolRecords> {
    return readRecords(this.local.directory);
  }

  @Operation(operations.membership.leave)
  leave(): Promise<void> {
    return this.membership.leave();
  }
}
