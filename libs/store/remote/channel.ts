import { isIP } from 'node:net';
import { checkServerIdentity } from 'node:tls';
import { type ChannelCredentials, type ChannelOptions, Client, credentials } from '@grpc/grpc-js';
import { storeErrors } from '../src/errors';
import { type ConnectTls } from '../src/connect-options';
import { parseEndpoint } from './endpoint';

/**
 * Creates a gRPC client for one endpoint, which connects on first use.
 * @param keepAliveMs interval of HTTP/2 pings while calls are open
 * @throws StoreError `invalid-argument`
 */
export function openClient(endpoint: string, tls: ConnectTls | undefined, keepAliveMs: number): Client {
  const { host, port, isSecure } = parseEndpoint(endpoint);
  const name = isIP(host) === 6 ? `[${host}]` : host;
  return new Client(`dns:${name}:${port}`, isSecure ? secure(host, tls) : credentials.createInsecure(), {
    ...channelOptions(keepAliveMs),
    // RFC 6066 does not allow IP addresses as server name, but grpc-js would send them.
    ...(isIP(host) === 0 ? {} : { 'grpc.ssl_target_name_override': 'store.invalid' }),
  });
}

/**
 * grpc-js resolves an IP address in the next turn of the event loop, even if the client has been closed meanwhile. The closed client then
 * reconnects for ever. So this closes it after that turn.
 */
export function closeClient(client: Client): void {
  setImmediate(() => client.close());
}

function secure(host: string, tls: ConnectTls | undefined): ChannelCredentials {
  if (tls === undefined) throw storeErrors.invalid('an https:// endpoint needs the CA that signs its certificate');
  const { caPem, certificatePem, keyPem } = tls;
  if ((certificatePem === undefined) !== (keyPem === undefined)) {
    throw storeErrors.invalid('a client certificate and its key must be set together');
  }
  const pem = (text: string | undefined): Buffer | null => (text === undefined ? null : Buffer.from(text));
  return credentials.createSsl(
    Buffer.from(caPem),
    pem(keyPem),
    pem(certificatePem),
    isIP(host) === 0 ? {} : { checkServerIdentity: (_, certificate) => checkServerIdentity(host, certificate) },
  );
}

function channelOptions(keepAliveMs: number): ChannelOptions {
  return {
    // Ignore proxies from the environment.
    'grpc.enable_http_proxy': 0,
    'grpc.service_config_disable_resolution': 1,
    'grpc.use_local_subchannel_pool': 1,
    // Resolve names often, because a restarted container may have another address.
    'grpc.dns_min_time_between_resolutions_ms': 1_000,
    'grpc.initial_reconnect_backoff_ms': 100,
    'grpc.max_reconnect_backoff_ms': 2_000,
    'grpc.keepalive_time_ms': keepAliveMs,
    'grpc.keepalive_timeout_ms': keepAliveMs / 2,
    // Do not limit responses: callers set the limit of a range.
    'grpc.max_receive_message_length': -1,
    'grpc.max_send_message_length': -1,
    // With HTTP/2's default of 64 KiB a large response would take many round trips.
    'grpc-node.flow_control_window': 8 * 1024 * 1024,
  };
}
