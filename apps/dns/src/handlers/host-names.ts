import { type Handler } from '../handler';
import { types } from '../wire/constants';

/** The names that Docker Desktop and Podman give the machine. */
const names = new Set(['host.docker.internal', 'host.containers.internal']);

/** Gives pods a name for the machine that runs the cluster. */
export function hostNames(address: string, ttl: number): Handler {
  const family = address.includes(':') ? 'AAAA' : 'A';
  return async ({ query: { name, type } }, next) => {
    if (!names.has(name)) return next();
    const answers = type === types[family] ? [{ name, ttl, type: family, address } as const] : [];
    return { by: 'hosts', kind: 'records', records: { rcode: 'NOERROR', isAuthoritative: true, answers } };
  };
}
