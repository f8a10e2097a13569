import { Body, Controller } from '@nestjs/common';
import { gatewayTls, version } from '#cluster';
import { systemClock } from '#machinery';
import { publicKeyPin } from '#pki';
import { type PoolRecords } from '#volumes/replicated';
import { Operation } from '../../machine/api/operation';
import { LocalServer } from '../../machine/local-server';
import { ServerList } from '../../machine/server-list';
import { ServerStore } from '../../machine/server-store';
import { readRecords } from '../../volumes/pool/pool-files';
import { ServerAdmissions } from './admission';
import { ServerFencing } from './fencing';
import { formatJoinToken, issueCredential } from './join-token';
import { type Lineage, type LogEnd, readLogEnd } from './lineage';
import { OwnMembership } from './own-membership';
import { type Admission, type Hello, type Invitation, type ProbeResult } from './protocol';

/** A machine that joins has no certificate yet. `ServerAdmissions` checks the token in its requests. */
@Controller('membership')
export class MembershipController {
  constructor(
    private readonly local: LocalServer,
    private readonly servers: ServerList,
    private readonly store: ServerStore,
    private readonly admissions: ServerAdmissions,
    private readonly membership: OwnMembership,
    private readonly fencing: ServerFencing,
  ) {}

  @Operation('hello', 'anybody')
  hello(): Hello {
    return { version, time: systemClock.now(), caPem: gatewayTls(this.local.directory, 'tls').caPem };
  }

  @Operation('check', 'anybody')
  check(@Body() body: unknown): Promise<Invitation> {
    return this.admissions.check(body);
  }

  @Operation('probe', 'anybody')
  probe(@Body() body: unknown): Promise<ProbeResult> {
    return this.admissions.probe(body);
  }

  @Operation('admit', 'anybody')
  admit(@Body() body: unknown): Promise<Admission> {
    return this.admissions.admit(body);
  }

  @Operation('withdraw', 'anybody')
  withdraw(@Body() body: unknown): Promise<void> {
    return this.admissions.withdraw(body);
  }

  @Operation('token')
  async token(@Body('ttlMs') ttlMs: number): Promise<string> {
    return formatJoinToken({
      addresses: this.servers.current().map(({ address }) => address),
      caHash: publicKeyPin(gatewayTls(this.local.directory, 'tls').caPem),
      credential: await this.store.use((store) => issueCredential(store, systemClock.now(), ttlMs)),
    });
  }

  @Operation('lineage')
  lineage(@Body() other: Lineage): Promise<Lineage> {
    return this.fencing.receive(other);
  }

  @Operation('log-end')
  logEnd(): Promise<LogEnd> {
    return readLogEnd(this.local);
  }

  /** The on-disk state of this server's replicated volumes. `nestor server recover` compares it to find missed failovers. */
  @Operation('copies')
  copies(): Promise<PoolRecords> {
    return readRecords(this.local.directory);
  }

  @Operation('leave')
  leave(): Promise<void> {
    return this.membership.leave();
  }
}
