import { Client, credentials, type MethodDefinition, type ServiceError } from '@grpc/grpc-js';
import { leaseService, maintenanceService } from '#protocols/etcd';
import { type ConnectTls } from '#store';

const TIMEOUT_MS = 5_000;

/** A client of one member without retries and deduplication, so that repeated responses are visible. */
export function rawClient(url: string, tls: ConnectTls | undefined): Client {
  return new Client(new URL(url).host, tls === undefined ? credentials.createInsecure() : secure(tls), {
    'grpc.initial_reconnect_backoff_ms': 100,
    'grpc.max_reconnect_backoff_ms': 1_000,
    'grpc.use_local_subchannel_pool': 1,
    // Members are identified by address, not by host name.
    'grpc.ssl_target_name_override': 'store.invalid',
  });
}

function secure({ caPem, keyPem, certificatePem }: ConnectTls): ReturnType<typeof credentials.createSsl> {
  const pem = (text: string | undefined): Buffer | null => (text === undefined ? null : Buffer.from(text));
  return credentials.createSsl(pem(caPem), pem(keyPem), pem(certificatePem), { checkServerIdentity: () => undefined });
}

/** Rejects with grpc-js's `ServiceError`. */
export function ask<Request, Response>(
  client: Client,
  { path, requestSerialize, responseDeserialize }: MethodDefinition<Request, Response>,
  request: Request,
): Promise<Response> {
  return new Promise((resolve, reject) => {
    const settle = (error: ServiceError | null, response?: Response): void =>
      error === null ? resolve(response!) : reject(error);
    const deadline = Date.now() + TIMEOUT_MS;
    client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, { deadline }, settle);
  });
}

/** The hash of a member's history up to a revision (0: the newest). Hashes are comparable if the compacted revision is equal. */
export async function hashOf(client: Client, revision = 0): Promise<{ hash: number; compactRevision: number }> {
  const { hash, compactRevision } = await ask(client, maintenanceService.hashKV, { revision: BigInt(revision) });
  return { hash, compactRevision: Number(compactRevision) };
}

/** A summary that must be equal on all members: keys with their history, and leases. */
export async function stateOf(client: Client): Promise<string> {
  const { hash, compactRevision } = await hashOf(client);
  const { leases } = await ask(client, leaseService.leaseLeases, {});
  const ids = leases.map(({ ID }) => String(ID)).sort();
  return `hash ${hash} compacted at ${compactRevision}, leases ${ids.join() || 'none'}`;
}
