import { type Listener, listenerKey } from '../../table/routing-table';
import { mostSpecific } from '../certificates';
import { fieldOf, type Fields, type Request, schemeOf } from '../exchange';
import { hostOf } from '../request-path';
import { type HstsOptions } from './edge-options';

const name = 'strict-transport-security';

/** Whether the certificate that clients get is from ACME, by host name or wildcard. The first certificate for a name applies. */
export function acmeHosts({ certificates = [] }: Listener): ReadonlyMap<string, boolean> {
  const entries = certificates.flatMap(({ hosts, isFromAcme = false }) =>
    hosts.map((host) => [host, isFromAcme] as const),
  );
  return new Map(entries.reverse());
}

/** Adds `Strict-Transport-Security` (RFC 6797) to responses over HTTPS, unless the application has sent its own. */
export class Hsts {
  private byListener: ReadonlyMap<string, ReadonlyMap<string, boolean>> = new Map();

  constructor(private readonly options: HstsOptions | undefined) {}

  apply(listeners: readonly Listener[]): void {
    const withAcme = listeners.filter(({ certificates }) => certificates?.some(({ isFromAcme }) => isFromAcme));
    this.byListener = new Map(withAcme.map((listener) => [listenerKey(listener), acmeHosts(listener)]));
  }

  add({ origin, authority }: Request, fields: Fields = []): Fields {
    if (this.options === undefined || schemeOf(origin) !== 'https') return fields;
    const hosts = this.byListener.get(origin.listener);
    const applies = this.options.isForAllHosts || (hosts !== undefined && mostSpecific(hosts, hostOf(authority)));
    return applies && fieldOf(fields, name) === undefined ? [...fields, name, this.options.value] : fields;
  }
}
