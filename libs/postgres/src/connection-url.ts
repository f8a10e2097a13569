import { PostgresError } from './postgres-error';

/** `postgresql://[user[:password]@][host[:port][,…]][/database][?name=value&…]`. The WHATWG URL parser refuses several of its forms. */
const form = /^postgres(?:ql)?:\/\/(?:([^/?]*)@)?([^/?]*)(?:\/([^?]*))?(?:\?(.*))?$/s;
const hostAndPort = /^(?:\[([^\]]+)\]|([^:]*))(?::(\d*))?$/;

/**
 * Reads a URL as libpq does. Its parts become the parameters `user`, `password`, `host`, `port` and `dbname`, which the query can replace. Hosts and
 * ports are lists with commas.
 * @throws PostgresError without the URL, which may have a password
 */
export function urlParameters(url: string): ReadonlyMap<string, string> {
  const [isValid, credentials = '', hosts = '', dbname = '', query = ''] = form.exec(url) ?? [];
  const servers = hosts.split(',').map((server) => hostAndPort.exec(server));
  if (isValid === undefined || servers.includes(null)) {
    throw new PostgresError('the URL of the database must have the form postgres://user:password@host:port/database');
  }
  const [user, password] = splitAt(credentials, ':');
  const parts = {
    user,
    password,
    host: servers.map((server) => server?.[1] ?? server?.[2]).join(','),
    port: servers.map((server) => server?.[3]).join(','),
    dbname,
  };
  const pairs = query.split('&').flatMap((pair) => (pair === '' ? [] : [splitAt(pair, '=')]));
  return new Map(
    [...Object.entries(parts), ...pairs].flatMap(([name, value]) => (value ? [[decode(name), decode(value)]] : [])),
  );
}

function splitAt(text: string, separator: string): readonly [string, string] {
  const index = text.indexOf(separator);
  return index < 0 ? [text, ''] : [text.slice(0, index), text.slice(index + 1)];
}

function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw new PostgresError('the URL of the database has a % that is not part of an escape sequence: write it as %25');
  }
}
