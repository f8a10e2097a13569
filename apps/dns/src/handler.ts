import { type RecordsResponse } from './wire/encode';
import { type Query } from './wire/query';

export interface DnsRequest {
  readonly query: Query;
  readonly transport: 'udp' | 'tcp';
  /** The client's address, for limits per client. */
  readonly source: string;
}

/** Either records to encode, or the encoded message of an upstream server with this query's id and question. */
export type DnsResponse = { readonly by: string } & (
  | { readonly kind: 'records'; readonly records: RecordsResponse }
  | { readonly kind: 'message'; readonly message: Buffer; readonly rcode: number }
);

/**
 * One link of the chain, like a CoreDNS plugin: it answers or calls `next`. A rejection becomes SERVFAIL.
 */
export type Handler = (request: DnsRequest, next: () => Promise<DnsResponse>) => Promise<DnsResponse>;

/** Runs the handlers in order. A query that none of them answers gets REFUSED. */
export function chain(handlers: readonly Handler[]): (request: DnsRequest) => Promise<DnsResponse> {
  const from =
    (index: number) =>
    async (request: DnsRequest): Promise<DnsResponse> => {
      const handler = handlers[index];
      return handler === undefined ? refusedBy('') : handler(request, () => from(index + 1)(request));
    };
  return from(0);
}

export function refusedBy(by: string): DnsResponse {
  return { by, kind: 'records', records: { rcode: 'REFUSED', isAuthoritative: false, answers: [] } };
}
