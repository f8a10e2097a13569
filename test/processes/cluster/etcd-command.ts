export interface EtcdOptions {
  readonly directory: string;
  readonly port: number;
  readonly peerPort: number;
  /** `host:port` for `/health`, without TLS. */
  readonly health: string;
  /** Path of `tls.crt`, `tls.key` or `ca.crt`. */
  readonly pki: (name: string) => string;
}

/** The command for a real etcd with one member in place of our store: with mutual TLS and the same request size limit. */
export function etcdCommand({ directory, port, peerPort, health, pki }: EtcdOptions): [string, ...string[]] {
  const endpoint = `https://127.0.0.1:${port}`;
  const peer = `http://127.0.0.1:${peerPort}`;
  return [
    'etcd',
    ...['--data-dir', directory, '--name', 'store', '--max-request-bytes', String(4 << 20)],
    ...['--listen-client-urls', endpoint, '--advertise-client-urls', endpoint],
    ...['--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer, '--initial-cluster', `store=${peer}`],
    ...['--cert-file', pki('tls.crt'), '--key-file', pki('tls.key')],
    ...['--client-cert-auth', '--trusted-ca-file', pki('ca.crt')],
    // Its gRPC gateway would connect to itself with the server certificate, which is not valid for clients.
    ...['--listen-metrics-urls', `http://${health}`, '--enable-grpc-gateway=false'],
  ];
}
