import { type IncomingHttpHeaders, type IncomingMessage } from 'node:http';
import { unescape } from 'node:querystring';
import { type UserInfo } from '#kinds';
import { appendTo, badRequest } from '#machinery';
import { type Attributes, resourceAttributes } from '../authz/attributes';
import { authenticated } from './authenticator';

/** Throws Forbidden unless the request is allowed. */
interface Gate {
  authorize(attributes: Attributes): void;
}

/** The values of each header, by its name in lower case. */
type HeaderValues = ReadonlyMap<string, string[]>;

const serviceAccountPrefix = 'system:serviceaccount:';

/**
 * Applies the headers `Impersonate-User`, `-Group`, `-Uid` and `-Extra-*`. Each value requires the verb `impersonate`
 * on it.
 * @throws Forbidden, BadRequest
 */
export function impersonate(
  request: Pick<IncomingMessage, 'headers' | 'rawHeaders'>,
  user: UserInfo,
  gate: Gate,
): UserInfo {
  if (!hasImpersonation(request.headers)) return user;
  const headers = valuesOf(request.rawHeaders);
  const [name = ''] = headers.get('impersonate-user') ?? [];
  const groups = headers.get('impersonate-group') ?? [];
  const [uid = ''] = headers.get('impersonate-uid') ?? [];
  const extra = extraOf(headers);
  const hasExtra = Object.keys(extra).length > 0;
  if (name === '') {
    if (groups.length > 0 || uid !== '' || hasExtra) {
      throw badRequest(
        `requested [${[...groups, uid].filter((part) => part !== '').join(' ')}] without impersonating a user`,
      );
    }
    return user;
  }
  const check = (group: string, resource: string, named: string, namespace = '', subresource = ''): void =>
    gate.authorize(
      resourceAttributes(user, { verb: 'impersonate', group, resource, subresource, namespace, name: named }),
    );
  const account = serviceAccountOf(name);
  if (account === undefined) check('', 'users', name);
  else check('', 'serviceaccounts', account.name, account.namespace);
  for (const group of groups) check('', 'groups', group);
  if (uid !== '') check('authentication.k8s.io', 'uids', uid);
  for (const [key, values] of Object.entries(extra)) {
    for (const value of values) check('authentication.k8s.io', 'userextras', value, '', key);
  }
  const implied =
    account !== undefined && groups.length === 0
      ? ['system:serviceaccounts', `system:serviceaccounts:${account.namespace}`]
      : groups;
  const impersonated: UserInfo = {
    name,
    groups: name === 'system:anonymous' && groups.length === 0 ? ['system:unauthenticated'] : implied,
    ...(uid === '' ? {} : { uid }),
    ...(hasExtra ? { extra } : {}),
  };
  return name === 'system:anonymous' ? impersonated : authenticated(impersonated);
}

function hasImpersonation(headers: IncomingHttpHeaders): boolean {
  for (const name in headers) if (name.startsWith('impersonate-')) return true;
  return false;
}

function serviceAccountOf(user: string): { namespace: string; name: string } | undefined {
  if (!user.startsWith(serviceAccountPrefix)) return undefined;
  const parts = user.slice(serviceAccountPrefix.length).split(':');
  const [namespace = '', name = ''] = parts;
  return parts.length === 2 && namespace !== '' && name !== '' ? { namespace, name } : undefined;
}

/**
 * Reads each header value separately, as UTF-8. `request.headers` will not do: it is Latin-1, and joins repeated headers with commas,
 * which a group name may also contain.
 */
function valuesOf(rawHeaders: readonly string[]): HeaderValues {
  const values = new Map<string, string[]>();
  for (let index = 0; index < rawHeaders.length; index += 2) {
    const [name = '', value = ''] = rawHeaders.slice(index, index + 2);
    appendTo(values, name.toLowerCase(), Buffer.from(value, 'latin1').toString('utf8'));
  }
  return values;
}

function extraOf(headers: HeaderValues): Record<string, string[]> {
  const prefix = 'impersonate-extra-';
  const extras = [...headers].filter(([name]) => name.startsWith(prefix));
  // Upstream accepts a key with a malformed escape, for which `decodeURIComponent` would throw.
  return Object.fromEntries(extras.map(([name, values]) => [unescape(name.slice(prefix.length)), values]));
}
