import { utf8HeaderValue } from '#machinery';
import { fieldError } from '../../table/field-values';
import {
  type Changes,
  type Cors,
  type FieldChanges,
  type Mirror,
  type PathRewrite,
  type Redirect,
} from '../../table/routing-table';
import { type BackendReference, type NamedValue, type PathModifier, type RouteFilter } from './types';

/** The name of the backend that a route refers to, or undefined if it cannot be resolved. */
export type ResolveBackend = (reference: BackendReference) => string | undefined;

/** Throws an error that says why a filter cannot be followed. @param filters of a rule */
export function ruleFilters(filters: readonly RouteFilter[], resolve: ResolveBackend): Changes & { cors?: Cors } {
  const cors = filters.find((filter) => filter.cors !== undefined)?.cors;
  const others = filters.filter((filter) => filter.cors === undefined);
  return { ...backendFilters(others, resolve), ...(cors === undefined ? {} : { cors: corsOf(cors) }) };
}

/** @param filters of a rule's backend */
export function backendFilters(filters: readonly RouteFilter[], resolve: ResolveBackend): Changes {
  const mirrors = filters.flatMap(({ requestMirror }) =>
    requestMirror === undefined ? [] : mirrorOf(requestMirror, resolve),
  );
  const changes = filters.filter(({ requestMirror }) => requestMirror === undefined).map(changesOf);
  return Object.assign({}, ...changes, mirrors.length === 0 ? {} : { mirrors }) as Changes;
}

function changesOf(filter: RouteFilter): Changes {
  const { type, requestHeaderModifier, responseHeaderModifier, requestRedirect, urlRewrite } = filter;
  if (requestHeaderModifier !== undefined) return { requestFields: fieldChanges(requestHeaderModifier) };
  if (responseHeaderModifier !== undefined) return { responseFields: fieldChanges(responseHeaderModifier) };
  if (requestRedirect !== undefined) return { redirect: redirectOf(requestRedirect) };
  if (urlRewrite === undefined) throw new Error(`filters of the type ${type} are not supported`);
  return {
    ...(urlRewrite.hostname === undefined ? {} : { rewriteHost: urlRewrite.hostname }),
    ...(urlRewrite.path === undefined ? {} : { rewrite: pathRewrite(urlRewrite.path) }),
  };
}

function fieldChanges({
  set = [],
  add = [],
  remove = [],
}: NonNullable<RouteFilter['requestHeaderModifier']>): FieldChanges {
  const pairs = (values: readonly NamedValue[]) =>
    values.map(({ name, value }) => {
      const error = fieldError(name, value);
      if (error !== undefined) throw new Error(error);
      return [name.toLowerCase(), utf8HeaderValue(value)] as const;
    });
  return { set: pairs(set), add: pairs(add), remove: remove.map((name) => name.toLowerCase()) };
}

function redirectOf({
  scheme,
  hostname,
  port,
  path,
  statusCode = 302,
}: NonNullable<RouteFilter['requestRedirect']>): Redirect {
  return {
    status: statusCode,
    ...(scheme === 'http' || scheme === 'https' ? { scheme } : {}),
    ...(hostname === undefined ? {} : { host: hostname }),
    ...(port === undefined ? {} : { port }),
    ...(path === undefined ? {} : { path: pathRewrite(path) }),
  };
}

function pathRewrite({ type, replaceFullPath, replacePrefixMatch }: PathModifier): PathRewrite {
  if (type === 'ReplaceFullPath') return { type: 'full', value: replaceFullPath ?? '/' };
  if (type === 'ReplacePrefixMatch') return { type: 'prefix', value: replacePrefixMatch ?? '/' };
  throw new Error(`path modifiers of the type ${type} are not supported`);
}

function mirrorOf(
  { backendRef, percent = 100, fraction }: NonNullable<RouteFilter['requestMirror']>,
  resolve: ResolveBackend,
): readonly Mirror[] {
  const backend = resolve(backendRef);
  const share = fraction === undefined ? percent / 100 : fraction.numerator / (fraction.denominator ?? 100);
  return backend === undefined ? [] : [{ backend, share }];
}

function corsOf({
  allowOrigins = [],
  allowMethods = [],
  allowHeaders = [],
  exposeHeaders = [],
  allowCredentials: allowsCredentials = false,
  maxAge: maxAgeSeconds = 5,
}: NonNullable<RouteFilter['cors']>): Cors {
  // Browsers refuse credentials with `*`, so that the response has to name the origin.
  const isAny = allowOrigins.includes('*') && allowsCredentials;
  return {
    origins: isAny ? ['http://*', 'https://*'] : allowOrigins.map(withoutDefaultPort),
    matchesSubdomains: true,
    methods: allowMethods.join(', '),
    headers: allowHeaders.join(', '),
    exposedHeaders: exposeHeaders.join(', '),
    allowsCredentials,
    maxAgeSeconds,
  };
}

/** Browsers omit the port if it is the default port of the scheme. */
function withoutDefaultPort(origin: string): string {
  return origin.toLowerCase().replace(/^(http:.*):80$|^(https:.*):443$/, '$1$2');
}
