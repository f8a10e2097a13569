import { isIPv6 } from 'node:net';
import { type Clock } from '#machinery';
import { fieldOf, type Request, schemeOf } from '../exchange';
import { hostOf } from '../request-path';
import { type RoutedRequest } from '../routed-request';
import { type AccessEntry } from './edge-options';

/** Describes a request that has just ended. @param routed is absent if no rule matches */
export function accessEntry(request: Request, status: number, clock: Clock, routed?: RoutedRequest): AccessEntry {
  const { method, authority, target, origin, fields } = request;
  const { address, port } = routed?.forwarding?.endpoint ?? {};
  return {
    endedAt: clock.now(),
    client: origin.clientAddress,
    method,
    scheme: schemeOf(origin),
    host: hostOf(authority),
    path: target.split('?', 1)[0]!,
    status,
    bytes: routed?.forwarding?.responseBytes ?? 0,
    durationMs: routed === undefined ? 0 : Math.round(clock.monotonic() - routed.startedAt),
    ingress: routed?.route.owner ?? '',
    endpoint: address === undefined ? '' : `${isIPv6(address) ? `[${address}]` : address}:${port}`,
    requestId: fieldOf(fields, 'x-request-id') ?? routed?.generatedId ?? '',
    userAgent: fieldOf(fields, 'user-agent') ?? '',
  };
}
