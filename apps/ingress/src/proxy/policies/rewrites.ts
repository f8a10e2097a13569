import { utf8HeaderValue } from '#machinery';
import { type PathRewrite } from '../../table/routing-table';
import { asTarget, percentEncode } from '../request-path';
import { type RoutedRequest } from '../routed-request';

/** The target with the new path and the query of the request. */
export function rewrittenTarget(rewrite: PathRewrite, routed: RoutedRequest): string {
  const rewritten = rewrittenUrl(rewrite, routed);
  return rewritten.startsWith('/') ? rewritten : `/${rewritten}`;
}

/** The same, but the result may be a whole URL. As in nginx, a `?` at the end of a template drops the query of the request. */
export function rewrittenUrl(rewrite: PathRewrite, routed: RoutedRequest): string {
  const rewritten = newPath(rewrite, routed);
  if (rewrite.type === 'groups' && rewrite.value.endsWith('?')) return rewritten.slice(0, -1);
  const { target } = routed.request;
  const query = target.indexOf('?');
  return query < 0 ? rewritten : `${rewritten}${rewritten.includes('?') ? '&' : '?'}${target.slice(query + 1)}`;
}

function newPath({ type, value }: PathRewrite, routed: RoutedRequest): string {
  if (type === 'groups') return asTarget(routed.expand(value));
  if (type === 'full') return encodeTemplate(value);
  const rest = routed.path.slice(utf8HeaderValue(routed.route.path.value).replace(/\/+$/, '').length);
  return encodeTemplate(value.replace(/\/+$/, '')) + percentEncode(rest);
}

/** May have a query. */
function encodeTemplate(text: string): string {
  return percentEncode(utf8HeaderValue(text), /[^\w\-.~!$&'()*+,;=:@/?]/g);
}
