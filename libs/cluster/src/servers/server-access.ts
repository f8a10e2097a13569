import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type KeyPair } from '#pki';
import { readOptionalSync } from '#host';
import { type ServerAddress, type ServerDirectory } from './server-directory';
import { storeUrl } from './server-ports';

/** A certificate with its key, and the CAs that this server trusts. */
export type ServerTls = KeyPair & { readonly caPem: string };

/**
 * Reads one of the gateway's certificates, which the supervisor uses too.
 * @param name `tls` serves, `client` opens the store, and `kubelet-client` is in the group `system:masters`
 */
export function gatewayTls({ serverPki }: ServerDirectory, name: 'tls' | 'client' | 'kubelet-client'): ServerTls {
  const read = (file: string): string => readFileSync(join(serverPki, 'gateway', file), 'utf8');
  return { caPem: read('ca.crt'), certificatePem: read(`${name}.crt`), keyPem: read(`${name}.key`) };
}

/** The store members of the servers, for `connectStore` and `operate`. */
export function storeAddressOf(
  directory: ServerDirectory,
  servers: readonly ServerAddress[],
): { readonly endpoints: readonly string[]; readonly tls: ServerTls } {
  return { endpoints: servers.map(({ address }) => storeUrl(address)), tls: gatewayTls(directory, 'client') };
}

/** The last known servers, this one first. */
export function readKnownServers({ serversFile }: ServerDirectory, self: ServerAddress): ServerAddress[] {
  return withSelfFirst(JSON.parse(readOptionalSync(serversFile) ?? '[]') as ServerAddress[], self);
}

export function withSelfFirst(servers: readonly ServerAddress[], { name, address }: ServerAddress): ServerAddress[] {
  return [{ name, address }, ...servers.filter((server) => server.address !== address && server.name !== name)];
}
