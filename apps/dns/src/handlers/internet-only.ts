import { type Handler } from '../handler';

/** Refuses queries of other classes (CHAOS, HESIOD, ANY), as CoreDNS does without its plugin chaos. */
export const internetOnly: Handler = async ({ query }, next) =>
  query.isInternet
    ? next()
    : { by: '', kind: 'records', records: { rcode: 'REFUSED', isAuthoritative: false, answers: [] } };
