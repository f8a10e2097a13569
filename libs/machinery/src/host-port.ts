/** `host:port`, with an IPv6 address in brackets, as Go's `net.JoinHostPort` writes it. */
export function joinHostPort(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}
