import { createSecureContext, type SecureContext, type SecureContextOptions } from 'node:tls';
import { getOrCreate } from '#machinery';
import { type Certificate } from '../table/routing-table';

/** The certificates of a port, by the name that clients ask for. */
export class Certificates {
  private readonly byHost = new Map<string, SecureContext>();

  /**
   * @param trust for the certificates that clients present
   * @param known contexts of the previous table by certificate and key, which are reused, since parsing keys is slow
   */
  constructor(
    certificates: readonly Certificate[],
    private readonly trust: Pick<SecureContextOptions, 'ca' | 'crl'> = {},
    private readonly known: Map<string, SecureContext> = new Map(),
  ) {
    const used = new Set<string>();
    for (const { hosts, certificatePem, keyPem } of certificates) {
      const id = `${certificatePem}\n${keyPem}`;
      used.add(id);
      const context = getOrCreate(known, id, () =>
        createSecureContext({
          cert: certificatePem,
          key: keyPem,
          minVersion: 'TLSv1.2',
          ...trust,
        }),
      );
      for (const host of hosts) if (!this.byHost.has(host)) this.byHost.set(host, context);
    }
    for (const id of known.keys()) if (!used.has(id)) known.delete(id);
  }

  next(certificates: readonly Certificate[]): Certificates {
    return new Certificates(certificates, this.trust, this.known);
  }

  find(name: string): SecureContext | undefined {
    return mostSpecific(this.byHost, name.toLowerCase());
  }
}

/** The value for a name, for the longest wildcard that includes it, or for `*`. */
export function mostSpecific<T>(byHost: ReadonlyMap<string, T>, host: string): T | undefined {
  for (let dot = host.indexOf('.'), found = byHost.get(host); ; dot = host.indexOf('.', dot + 1)) {
    if (found !== undefined || dot < 0) return found ?? byHost.get('*');
    found = byHost.get(`*${host.slice(dot)}`);
  }
}
