import { setMaxListeners } from 'node:events';
import { type Discovery } from '#client/discovery';
import { type Status } from '#machinery';
import { checkInteger } from '../check-options';
import { type RequestInfo } from '../request-info';
import { type Fault, type RequestFilter } from './types';

export type Effect =
  | { readonly type: 'respond'; readonly statusFor: (request: RequestInfo) => Status }
  | { readonly type: 'delay'; readonly ms: number }
  | { readonly type: 'disconnect'; readonly afterRequest: boolean }
  | { readonly type: 'hold' };

export type Matcher = (request: RequestInfo) => boolean;

export const FILTER_OPTIONS = ['verb', 'resource', 'namespace', 'name', 'times'];
const VERBS = ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete', 'deletecollection'];

export class ActiveFault implements Fault {
  hits = 0;
  private readonly clearing = new AbortController();

  constructor(
    readonly effect: Effect,
    private readonly matches: Matcher,
    private readonly times = Infinity,
  ) {
    if (times !== Infinity) checkInteger('times', times, 1);
    // Each request or watch that waits adds a listener, which Node would report as a leak.
    setMaxListeners(0, this.signal);
  }

  /** Aborts when the fault is cleared. */
  get signal(): AbortSignal {
    return this.clearing.signal;
  }

  /** Whether the fault affects this request, which then counts as a hit. */
  strikes(request: RequestInfo): boolean {
    if (this.signal.aborted || this.hits >= this.times || !this.matches(request)) return false;
    this.hits++;
    return true;
  }

  clear(): void {
    this.clearing.abort();
  }

  [Symbol.dispose](): void {
    this.clear();
  }
}

/** Throws an `Error` for a verb or a resource that does not exist, because such a fault would never happen. */
export async function matcherOf(filter: RequestFilter, discovery: Discovery): Promise<Matcher> {
  const { verb = VERBS, resource, namespace, name } = filter;
  const verbs = [verb].flat();
  const unknown = verbs.find((each) => !VERBS.includes(each));
  if (unknown !== undefined) throw new TypeError(`there is no verb ${unknown}, only ${VERBS.join(', ')}`);
  const [resourceName = '', subresource] = typeof resource === 'string' ? resource.split('/') : [];
  const named = typeof resource === 'string' ? await discovery.byName(resourceName) : undefined;
  const found = typeof resource === 'string' ? named : resource;
  const subresources = named?.subresources.map((each) => each.name) ?? [];
  if (subresource !== undefined && !subresources.includes(subresource))
    throw new TypeError(`${resourceName} has no subresource ${subresource}, only ${subresources.join(', ') || 'none'}`);
  const wanted: Partial<RequestInfo> = { group: found?.group, plural: found?.plural, subresource, namespace, name };
  const fields = Object.entries(wanted).filter(([, value]) => value !== undefined);
  return (request) =>
    verbs.includes(request.verb) && fields.every(([field, value]) => request[field as keyof RequestInfo] === value);
}
