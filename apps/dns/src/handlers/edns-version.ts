import { type Handler } from '../handler';

/** Answers BADVERS for EDNS versions other than 0, the only one defined (RFC 6891, 6.1.3). */
export const ednsVersion: Handler = async ({ query }, next) =>
  query.edns === undefined || query.edns.version === 0
    ? next()
    : { by: 'edns', kind: 'records', records: { rcode: 'BADVERS', isAuthoritative: false, answers: [] } };
