import { type Handler, refusedBy } from '../handler';

/** Refuses queries of other classes (CHAOS, HESIOD, ANY), as CoreDNS does without its plugin chaos. */
export const internetOnly: Handler = async ({ query }, next) => (query.isInternet ? next() : refusedBy(''));
