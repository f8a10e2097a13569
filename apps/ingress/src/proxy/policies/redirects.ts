import { type LocationRewrite, type Redirect } from '../../table/routing-table';
import { type Fields, schemeOf } from '../exchange';
import { authorityOn, hostOf } from '../request-path';
import { type RoutedRequest } from '../routed-request';
import { rewrittenTarget, rewrittenUrl } from './rewrites';

const defaultPorts = { http: 80, https: 443 } as const;

/**
 * The URL of a redirect. Without a port, it has the port of the scheme, or the one that the client has used.
 * @param httpsPort where clients reach the ingress with TLS
 */
export function redirectUrl(redirect: Redirect, routed: RoutedRequest, httpsPort: number): string {
  if (redirect.url !== undefined) return routed.expand(redirect.url);
  if (redirect.isAbsolute === true && redirect.path !== undefined) return rewrittenUrl(redirect.path, routed);
  const { authority, origin, target } = routed.request;
  const scheme = redirect.scheme ?? schemeOf(origin);
  const implied = redirect.scheme === 'https' ? httpsPort : redirect.scheme === 'http' ? 80 : origin.port;
  const host = authorityOn(redirect.host ?? hostOf(authority), redirect.port ?? implied, defaultPorts[scheme]);
  return `${scheme}://${host}${redirect.path === undefined ? target : rewrittenTarget(redirect.path, routed)}`;
}

/** Changes the URLs that a backend redirects to, as nginx's `proxy_redirect`. */
export function rewriteLocations(fields: Fields, { from, to }: LocationRewrite, routed: RoutedRequest): Fields {
  const { locationPattern } = routed.compiled;
  const rewrite = (url: string): string => {
    if (locationPattern !== undefined) {
      const groups = locationPattern.groups(url);
      return groups === undefined ? url : routed.expand(to, groups);
    }
    const start = routed.expand(from);
    return url.startsWith(start) ? routed.expand(to) + url.slice(start.length) : url;
  };
  return fields.map((value, index) => {
    const name = index % 2 === 1 ? fields[index - 1] : undefined;
    if (name === 'location') return rewrite(value);
    return name === 'refresh' ? value.replace(/(?<=url=).*/i, rewrite) : value;
  });
}
