import { type LookupAddress, type LookupOptions } from 'node:dns';

/** The result of `dns.promises.lookup`, or its error, as plain data: several callers share it, and it may come from another process. */
export type LookupOutcome =
  | { readonly found: LookupAddress | LookupAddress[] }
  | { readonly error: { readonly message: string; readonly code?: string } };

/** Calls getaddrinfo(3). An unknown name is an outcome, and no rejection. */
export type Lookup = (name: string, options: LookupOptions | number) => Promise<LookupOutcome>;
