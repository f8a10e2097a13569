import { readFileSync } from 'node:fs';
import { Agent } from 'node:http';
import { systemClock } from '#machinery';
import { hasNginx, SettledNginx } from '../testing/nginx-plane';
import { type ReceivedResponse, ask, type Echo, loopback, ProxyLab } from '../testing/proxy-lab';

/** Processes that this one has started, with theirs. Some may end meanwhile. */
function descendants(pid = process.pid): readonly number[] {
  const own = read(`/proc/${pid}/task/${pid}/children`).trim().split(' ').filter(Boolean).map(Number);
  return own.flatMap((child) => [child, ...descendants(child)]);
}

function read(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

(hasNginx ? describe : describe.skip)('nginx as the data plane', () => {
  let lab: ProxyLab;
  beforeEach(() => {
    // Idle connections stay open for longer than a test.
    lab = new ProxyLab({}, systemClock, (...options) => new SettledNginx(options, 600_000));
  });
  afterEach(() => lab.stop());

  it('uses new endpoints at once, and fails no request while it is replaced', async () => {
    const responding = (text: string) => lab.backend((_, response) => void response.end(text));
    await lab.serve([await responding('0')]);
    const { port } = lab;
    const agent = new Agent({ keepAlive: true });
    let version = 0;
    let isOver = false;
    const clients = Array.from({ length: 4 }, async () => {
      while (!isOver) {
        const oldest = version;
        const { status, body } = await ask({ host: loopback, port, path: '/', agent });
        expect([status, Number(body) >= oldest]).toEqual([200, true]);
      }
    });
    for (let next = 1; next <= 3; next++) {
      await lab.serve([await responding(String(next))]);
      version = next;
    }
    isOver = true;
    await Promise.all(clients);
    agent.destroy();
  });

  it('leaves the connections to the built-in proxy when it dies, and nothing behind when it stops', async () => {
    await lab.serve([await lab.backend()]);
    const own = descendants();
    const shell = own.find((pid) => read(`/proc/${pid}/cmdline`).startsWith('/bin/sh'));
    if (shell === undefined) throw new Error('no shell holds the sockets');
    process.kill(shell, 'SIGKILL');
    // Until the port is open again, connections are refused.
    let response: ReceivedResponse | undefined;
    while (response === undefined) response = await lab.get('/').catch(() => undefined);
    expect(response.status).toBe(200);
    await lab.plane.stop();
    expect(own.filter((pid) => read(`/proc/${pid}/cmdline`).includes('nginx'))).toEqual([]);
  });

  it('counts requests for each Ingress', async () => {
    await lab.serve([await lab.backend((_, response) => void response.writeHead(202).end())]);
    await lab.get('/');
    // nginx reports its last requests when it ends.
    await lab.plane.stop();
    expect(await lab.metrics.metrics()).toContain('nestor_ingress_requests_total{ingress="default/web",code="202"} 1');
  });

  it('does not let clients hide a request in another, or pretend to be others', async () => {
    await lab.serve([await lab.backend()]);
    const urls: string[] = [];
    lab.servers[0]?.on('request', ({ url = '' }) => urls.push(url));
    const start = 'POST /seen HTTP/1.1\r\nConnection: close\r\nHost: a\r\n';
    const hidden = 'GET /hidden HTTP/1.1\r\nHost: a\r\n\r\n';
    for (const field of [
      'Content-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n',
      `Content-Length: 0\r\nContent-Length: ${hidden.length}\r\n\r\n`,
      'Transfer-Encoding: xchunked\r\n\r\n',
    ]) {
      expect(await lab.raw(start + field + hidden)).toMatch(/^HTTP\/1\.1 (?:4\d\d|501) /);
    }
    expect(urls).toEqual([]);
    const fields = 'Nestor-Server-Name: b\r\nX-Real-IP: 8.8.8.8\r\nX_Real_IP: 8.8.8.8\r\nX-Own: 1\r\n';
    // The second request goes through the built-in proxy.
    for (const options of ['close', 'close, X-Own, X-Real-IP']) {
      const response = await lab.raw(`GET / HTTP/1.1\r\nHost: a\r\n${fields}Connection: ${options}\r\n\r\n`);
      const { headers } = JSON.parse(response.slice(response.indexOf('{'))) as Echo;
      expect(headers).toMatchObject({ 'x-real-ip': loopback, 'x-forwarded-for': loopback });
      expect(headers['x-own']).toBe(options === 'close' ? '1' : undefined);
    }
  });
});
