import { type Secret } from '#api';
import { type DeepReadonly, utf8HeaderValue } from '#machinery';
import { type BasicAuth, type Cors, type RateLimits, type Route } from '../../table/routing-table';
import { type AnnotationContext } from './context';
import { readExternalAuth } from './external-auth';
import { type AnnotationReader } from './reader';

const origin = /^(?:\*|null|[a-z][a-z\d+.-]*:\/\/(?:\*\.)?[\w.-]+(?::\d+)?)$/;

/** Reads the annotations that decide who may send requests. */
export function readAccess(reader: AnnotationReader, context: AnnotationContext): Partial<Route> {
  const allowlist = reader.networks('allowlist-source-range');
  const whitelist = reader.networks('whitelist-source-range');
  if (allowlist !== undefined && whitelist !== undefined && String(allowlist) !== String(whitelist)) {
    reader.invalid('whitelist-source-range', 'allowlist-source-range takes precedence', false);
  }
  // ingress-nginx refuses requests for these two if they are empty, but not for the older name.
  for (const name of whitelist === undefined ? ['allowlist', 'denylist'] : ['denylist']) {
    const annotation = `${name}-source-range`;
    if (reader.has(annotation) && reader.text(annotation) === undefined) reader.invalid(annotation, 'it is empty');
  }
  return {
    allowedClients: allowlist ?? whitelist,
    deniedClients: reader.networks('denylist-source-range'),
    basicAuth: readBasicAuth(reader, context),
    externalAuth: readExternalAuth(reader, context),
    isOneCheckEnough: reader.oneOf('satisfy', ['any', 'all']) === 'any' || undefined,
    rateLimits: readRateLimits(reader),
    cors: reader.flag('enable-cors') === true ? readCors(reader) : undefined,
  };
}

function readBasicAuth(reader: AnnotationReader, { objects }: AnnotationContext): BasicAuth | undefined {
  if (reader.text('auth-type') === undefined) return undefined;
  reader.oneOf('auth-type', ['basic']);
  if (reader.text('auth-secret') === undefined) reader.invalid('auth-type', 'it needs auth-secret');
  const secret = reader.object('auth-secret', 'Secret', (...key) => objects.secret(...key));
  const isMap = reader.oneOf('auth-secret-type', ['auth-file', 'auth-map']) === 'auth-map';
  const realm = reader.matching('auth-realm', /^\P{Cc}*$/u, 'one line of text') ?? 'Authentication Required';
  if (secret === undefined) return undefined;
  const users = usersOf(secret, isMap);
  if (users === undefined) return reader.invalid('auth-secret', `Secret "${secret.metadata?.name}" has no key auth`);
  return { realm: utf8HeaderValue(realm), users };
}

function usersOf({ data = {} }: DeepReadonly<Secret>, isMap: boolean): BasicAuth['users'] | undefined {
  const decode = (value: string): string => Buffer.from(value, 'base64').toString('utf8').trim();
  if (isMap) return Object.fromEntries(Object.entries(data).map(([user, hash]) => [user, decode(hash)]));
  if (data['auth'] === undefined) return undefined;
  const lines = decode(data['auth'])
    .split(/\r?\n/)
    .filter((line) => /^[^:#]+:./.test(line));
  // The first line of a user applies.
  return Object.fromEntries(
    lines.reverse().map((line) => [line.slice(0, line.indexOf(':')), (line.split(':')[1] ?? '').trim()]),
  );
}

function readRateLimits(reader: AnnotationReader): RateLimits | undefined {
  const perSecond = reader.number('limit-rps') ?? 0;
  const perMinute = reader.number('limit-rpm') ?? 0;
  const concurrent = reader.number('limit-connections') ?? 0;
  if (perSecond + perMinute + concurrent === 0) return undefined;
  const multiplier = reader.number('limit-burst-multiplier') ?? 5;
  const rates = [
    { requests: perSecond, periodMs: 1_000, burst: perSecond * multiplier },
    { requests: perMinute, periodMs: 60_000, burst: perMinute * multiplier },
  ];
  return {
    rates: rates.filter(({ requests }) => requests > 0),
    concurrent,
    exemptClients: [...(reader.networks('limit-allowlist') ?? []), ...(reader.networks('limit-whitelist') ?? [])],
  };
}

/** An invalid value never allows more than the valid part of it would. */
function readCors(reader: AnnotationReader): Cors {
  const origins = reader.list('cors-allow-origin') ?? ['*'];
  for (const one of origins.filter((listed) => !origin.test(listed.toLowerCase()))) {
    reader.partlyIgnored('cors-allow-origin', `${JSON.stringify(one)} is not an origin, and allows nothing`);
  }
  const credentials = 'cors-allow-credentials';
  return {
    origins: origins.map((one) => one.toLowerCase()).filter((one) => origin.test(one)),
    methods:
      reader.matching('cors-allow-methods', /^[a-z, ]+$/i, 'a list of methods') ??
      'GET, PUT, POST, DELETE, PATCH, OPTIONS',
    headers:
      reader.matching('cors-allow-headers', /^[\w, -]+$/, 'a list of headers') ??
      'DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,Content-Type,Range,Authorization',
    exposedHeaders: reader.matching('cors-expose-headers', /^[\w,* -]+$/, 'a list of headers') ?? '',
    allowsCredentials: reader.flag(credentials) ?? reader.text(credentials) === undefined,
    maxAgeSeconds: reader.number('cors-max-age') ?? 1_728_000,
  };
}
