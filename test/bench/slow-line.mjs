import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

/** A TCP proxy on the loopback address that delays both directions. A new connection costs one round trip, as TCP's handshake does. */
export class SlowLine {
  /** Applies to new connections. */
  roundTripMs = 0;
  #sockets = new Set();
  #server;

  /** @param target the URL of a server. @returns the URL that reaches it through the proxy */
  async listen(target) {
    const { protocol, hostname, port } = new URL(target);
    this.#server = createServer({ allowHalfOpen: true }, (near) => {
      const far = connect({ host: hostname, port: Number(port), allowHalfOpen: true });
      this.#relay(near, far, performance.now() + this.roundTripMs);
      this.#relay(far, near, 0);
    });
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return `${protocol}//127.0.0.1:${this.#server.address().port}`;
  }

  close() {
    this.#server?.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #relay(from, to, notBefore) {
    const oneWayMs = this.roundTripMs / 2;
    let delivered = Promise.resolve();
    const deliver = (action) => {
      const due = Math.max(performance.now(), notBefore) + oneWayMs;
      delivered = delivered.then(async () => {
        const waitMs = due - performance.now();
        if (waitMs > 0) await sleep(waitMs);
        action();
      });
    };
    this.#sockets.add(from.setNoDelay());
    from.on('data', (chunk) => deliver(() => to.write(chunk)));
    from.on('end', () => deliver(() => to.end()));
    from.on('error', () => to.destroy());
    from.on('close', () => this.#sockets.delete(from));
  }
}
