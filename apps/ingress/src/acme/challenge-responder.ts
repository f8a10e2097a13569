import { Injectable } from '@nestjs/common';
import { type AcmeCertificate } from '#acme';
import { InjectConfig } from '#controller';
import { parseKey } from '#machinery';
import { type AcmeIngressConfig } from '../config';
import { RoutingService } from '../controller/routing.service';
import { type LocalResponse } from '../proxy/local-response';
import { httpsPort } from '../rules/ports';
import { challengePath, type Route, type RoutingTable, type VirtualHost } from '../table/routing-table';
import { AcmeRecords, secretKey } from './records';

const byChallengedHost = 'acme/host';

/** The part of ACME that runs in every replica: it answers challenges, keeps tenants from answering, and picks up new certificates. */
@Injectable()
export class ChallengeResponder {
  constructor(
    private readonly records: AcmeRecords,
    @InjectConfig() private readonly config: AcmeIngressConfig,
    routing: RoutingService,
  ) {
    routing.challenges = this;
    const reread = (record: Pick<AcmeCertificate, 'spec'>): void => routing.rereadSecret(secretKey(record));
    records.informer.addIndex(byChallengedHost, ({ spec, status }) => (status.thumbprint ? spec.hosts : []));
    records.informer.addHandler({
      onUpdate: (record, old) => {
        if (record.status.certificate?.serialNumber !== old.status.certificate?.serialNumber) reread(record);
      },
    });
  }

  /**
   * The response is the token and the account's thumbprint (RFC 8555, section 8.3). It proves something only for this cluster's account,
   * so any token is answered, and no replica has to learn a token before the CA asks for it.
   */
  answer(host: string, path: string, route: Route | undefined): LocalResponse | undefined {
    const isAllowed = route === undefined || this.allows(route, host);
    // The solver of cert-manager has a rule for its token.
    if (isAllowed && route?.path.value === path) return undefined;
    const token = path.slice(challengePath.length);
    const records = this.records.informer.lister.byIndex(byChallengedHost, host);
    const thumbprint = records[0]?.status.thumbprint;
    if (thumbprint && /^[\w-]{1,256}$/.test(token)) return { status: 200, message: `${token}.${thumbprint}` };
    return isAllowed ? undefined : { status: 403, message: 'the namespace may not answer challenges for this host' };
  }

  /** A backend that gets the TLS connections of a host could answer its TLS-ALPN-01 challenges (RFC 8737). */
  restrict(table: RoutingTable): RoutingTable {
    const isAllowed = ({ name, terminatesTls, routes }: VirtualHost): boolean =>
      terminatesTls === true || routes[0] === undefined || this.allows(routes[0], name);
    const listeners = table.listeners.map((one) =>
      one.port === httpsPort && one.streams !== undefined ? { ...one, streams: one.streams.filter(isAllowed) } : one,
    );
    return { ...table, listeners };
  }

  private allows({ owner }: Route, host: string): boolean {
    return this.config.acme.limits.allows(parseKey(owner).namespace, host);
  }
}
