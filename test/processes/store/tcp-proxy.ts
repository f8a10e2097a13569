import net from 'node:net';

/** A TCP proxy that simulates network failures in front of a healthy server. */
export class TcpProxy {
  private readonly server: net.Server;
  private readonly sockets = new Set<net.Socket>();
  /** How many connections have ended, closed by either side. */
  ended = 0;

  private constructor(target: { host: string; port: number }) {
    this.server = net.createServer((near) => {
      near.once('close', () => this.ended++);
      const far = net.connect(target);
      for (const socket of [near, far]) {
        this.sockets.add(socket);
        socket.on('error', () => undefined);
        socket.on('close', () => {
          this.sockets.delete(socket);
          near.destroy();
          far.destroy();
        });
      }
      near.pipe(far).pipe(near);
    });
  }

  /** @param target `host:port` */
  static async start(target: string, port = 0): Promise<TcpProxy> {
    const [host = '', targetPort] = target.split(':');
    const proxy = new TcpProxy({ host, port: Number(targetPort) });
    await new Promise<void>((resolve, reject) => {
      proxy.server.once('error', reject);
      proxy.server.listen(port, '127.0.0.1', resolve);
    });
    return proxy;
  }

  get port(): number {
    return (this.server.address() as net.AddressInfo).port;
  }

  get connections(): number {
    return this.sockets.size / 2;
  }

  /** Stops forwarding on open connections without closing them, as when a machine loses power. New connections work. */
  silence(): void {
    for (const socket of this.sockets) socket.unpipe().pause();
  }

  /** Closes all connections, and refuses new ones. */
  async stop(): Promise<void> {
    const closed = new Promise((resolve) => this.server.close(resolve));
    for (const socket of this.sockets) socket.destroy();
    await closed;
  }
}
