import { lookup } from 'node:dns';
import { type LookupFunction } from 'node:net';
import { isLocalAddress } from '../table/networks';
import { type Endpoint } from '../table/routing-table';

const remoteLookup: LookupFunction = (name, options, done) => {
  lookup(name, options, (error, found, family) => {
    const addresses = typeof found === 'string' ? [found] : (found ?? []).map(({ address }) => address);
    const local = addresses.find(isLocalAddress);
    if (local === undefined) return done(error, found, family);
    done(new Error(`${name} has the local address ${local}, which needs INGRESS_EXTERNAL_NAMES=true`), []);
  });
};

/** How the name of an endpoint is resolved. Undefined: as usual. */
export function lookupFor({ isRemoteOnly }: Endpoint): LookupFunction | undefined {
  return isRemoteOnly === true ? remoteLookup : undefined;
}
