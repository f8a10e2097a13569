import { type LocalResponse } from './local-response';
import { fieldOf, schemeOf } from './exchange';
import { certificateRefusal } from './policies/client-certificates';
import { corsFields, preflightFields } from './policies/cors';
import { redirectUrl } from './policies/redirects';
import { authorityOn } from './request-path';
import { type RoutedRequest } from './routed-request';

/**
 * What the rules of a route return before they check limits and credentials, in the order of ingress-nginx.
 * @param httpsPort where clients reach the ingress with TLS
 */
export function earlyResponse(routed: RoutedRequest, httpsPort: number): LocalResponse | undefined {
  const { isDenied, redirectsToHttps, keepsTrailingSlash, redirect, applicationRoot, cors } = routed.route;
  const { authority, target, origin, fields, method, isAuthRequest } = routed.request;
  if (isDenied === true) return { status: 503, message: 'the rule for this path is incomplete' };
  const needsRedirect = redirectsToHttps === true && schemeOf(origin) === 'http';
  const refusal = needsRedirect ? undefined : certificateRefusal(routed);
  if (refusal !== undefined) return refusal;
  if (applicationRoot !== undefined && routed.path === '/') {
    const location = `${schemeOf(origin)}://${authority}${routed.expand(applicationRoot)}`;
    return { status: 302, fields: ['location', location] };
  }
  if (cors !== undefined && method === 'OPTIONS' && isAuthRequest !== true) {
    if (corsFields(cors, fields) !== undefined) return { status: 204, fields: preflightFields(cors, fields) };
    // Without `Access-Control-Allow-Origin` in the response, the browser does not send the actual request.
    if (fieldOf(fields, 'access-control-request-method') !== undefined) return { status: 204 };
  }
  if (redirect !== undefined) {
    return { status: redirect.status, fields: ['location', redirectUrl(redirect, routed, httpsPort)] };
  }
  if (!needsRedirect) return undefined;
  const place = keepsTrailingSlash === true ? target : target.replace(/(?<=.)\/$/, '');
  return { status: 308, fields: ['location', `https://${authorityOn(authority, httpsPort, 443)}${place}`] };
}
