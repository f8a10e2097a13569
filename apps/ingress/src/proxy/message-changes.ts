import { type Changes } from '../table/routing-table';
import { fieldOf, type Fields } from './exchange';
import { forwardedFields } from './forwarded-fields';
import { withCertificateFields } from './policies/client-certificates';
import { corsFields, withCors } from './policies/cors';
import { changeFields } from './policies/field-changes';
import { rewriteLocations } from './policies/redirects';
import { rewrittenTarget } from './policies/rewrites';
import { type RoutedRequest } from './routed-request';
import { type UpstreamRequest } from './upstream';

/** The request that the backend gets. `copiedFields` come from the authentication service. */
export function forwardedRequest(
  routed: RoutedRequest,
  changes: readonly Changes[],
  copiedFields: Fields,
): UpstreamRequest {
  const { request, route } = routed;
  let { target, authority } = request;
  let fields = withCertificateFields(forwardedFields(request, routed.generatedId), routed);
  for (const { rewrite, rewriteHost, requestFields } of changes) {
    if (rewrite !== undefined) target = rewrittenTarget(rewrite, routed);
    if (rewriteHost !== undefined) authority = routed.expand(rewriteHost);
    if (requestFields !== undefined) fields = changeFields(fields, requestFields, routed);
  }
  if (copiedFields.length > 0) fields = [...fields, ...copiedFields];
  const { method, bodyLength, upgrade } = request;
  return { method, target, authority, fields, bodyLength, upgrade, limits: route.limits };
}

/** The fields that the client gets for the fields of the backend. */
export function responseFields(
  routed: RoutedRequest,
  changes: readonly Changes[],
  received: Fields,
  status: number,
): Fields {
  const { locationRewrite } = routed.route;
  let fields = withRouteFields(routed, received, status);
  if (locationRewrite !== undefined) fields = rewriteLocations(fields, locationRewrite, routed);
  // The conformance tests of Ingresses demand it, whatever the backend sends.
  if (fieldOf(fields, 'server') === undefined) fields = [...fields, 'server', 'nestor'];
  for (const { responseFields: own } of changes) if (own !== undefined) fields = changeFields(fields, own, routed);
  return fields;
}

/** Adds what responses of the backend and of the proxy itself both get: the fields for CORS, and cookies. */
export function withRouteFields(routed: RoutedRequest, given: Fields, status: number): Fields {
  const { route, request, authCookies, affinityCookie } = routed;
  const { cors, externalAuth } = route;
  let fields = cors === undefined ? given : withCors(given, corsFields(cors, request.fields) ?? []);
  if (affinityCookie !== undefined) fields = [...fields, 'set-cookie', affinityCookie];
  if (authCookies.length === 0 || (status >= 400 && externalAuth?.alwaysSetsCookies !== true)) return fields;
  return [...fields, ...authCookies.flatMap((cookie) => ['set-cookie', cookie])];
}
