import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { type IncomingMessage } from 'node:http';
import https from 'node:https';
import net, { type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Duplex } from 'node:stream';
import { connect as tlsConnect } from 'node:tls';
import spdy from 'spdy-transport';
import WebSocket, { createWebSocketStream } from 'ws';
import { type SubjectAccessReviewSpec, type TokenReviewSpec } from '#api';
import { type ObjectClient } from '#client';
import { createCa, issueCertificate, type KeyPair, kubeletClientRequest, nodeRequest } from '#pki';
import { createFakeRuntime } from '#runtime';
import { DelegatedAccess } from '#serving/access';
import { channel } from '#streaming';
import { Registry, silentLogger } from '#telemetry';
import { FakeClock, FakeCluster } from '#testing';
import { DirectorySizes } from '../metrics/directory-sizes';
import { FileSystems } from '../metrics/file-systems';
import { NodeMetrics } from '../metrics/node-metrics';
import { NodeUsage } from '../metrics/node-usage';
import { type UsageReporter } from '../metrics/usage-reporter';
import { LocalNode } from '../node/local-node';
import { measureHost } from '../node/node-info';
import { NodePods } from '../node/node-pods';
import { PodAddressPool } from '../node/pod-addresses';
import { ProbeMetrics } from '../probes/probe-metrics';
import { stub, testConfig } from '../testing/stubs';
import { CommandChannels } from './channels';
import { ContainerLogs, logOptions } from './logs';
import { NodeAccess } from './node-access';
import { PodFinder } from './pod-finder';
import { PortForwarder } from './port-forward';
import { EarlyAttachments } from '../containers/early-attachments';
import { RemoteCommands } from './remote-command';
import { Reports } from './reports';
import { NodeServer } from './server';

const pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { namespace: 'default', name: 'web', uid: 'u1' },
  spec: { containers: [{ name: 'main', image: 'image', securityContext: { runAsNonRoot: true } }] },
};

describe("the node's HTTPS server", () => {
  let ca: KeyPair;
  let client: KeyPair;
  let server: NodeServer;
  let node: LocalNode;
  let renew: ((pair: KeyPair) => void) | undefined;
  const home = mkdtempSync(join(tmpdir(), 'nestor-server-'));
  const systemLogs = join(home, 'log');
  const clock = new FakeClock();
  const runtime = createFakeRuntime({ clock, random: () => 0.5 });
  const reporter = stub<UsageReporter>({});
  /** An API that knows the token `prometheus`, whose user may get nodes/metrics. */
  const api = {
    create: async (_resource: unknown, { spec }: { spec: TokenReviewSpec & SubjectAccessReviewSpec }) => {
      const { token, user, resourceAttributes: { verb, subresource, name } = {} } = spec;
      const isAllowed = user === 'prometheus' && verb === 'get' && subresource === 'metrics' && name === 'n1';
      if (token === undefined) return { status: { allowed: isAllowed } };
      return { status: { authenticated: token === 'prometheus', user: { username: token } } };
    },
  } as unknown as ObjectClient;

  beforeAll(async () => {
    const now = Date.now();
    ca = await createCa('test', now);
    const serving = await issueCertificate(ca, nodeRequest('n1', ['127.0.0.1']), now);
    client = await issueCertificate(ca, kubeletClientRequest(), now);
    const identity = { namespace: 'default', name: 'web', uid: 'u1', attempt: 0 };
    const sandboxConfig = {
      pod: identity,
      hostname: 'web',
      labels: {},
      annotations: { 'nestor.dev/fake-output': 'one\ntwo' },
      ip: '10.0.0.2',
      hostNetwork: false,
      hostPid: false,
      hostIpc: false,
      shareProcessNamespace: false,
      portMappings: [],
      sysctls: {},
    };
    await runtime.pullImage('image');
    const sandbox = await runtime.runSandbox(sandboxConfig);
    const id = await runtime.createContainer(sandbox.id, sandboxConfig, {
      name: 'main',
      attempt: 0,
      image: 'image',
      env: [],
      mounts: [],
      devices: [],
      labels: {},
      annotations: {},
      resources: {},
      security: {
        privileged: false,
        supplementalGroups: [],
        capabilitiesAdd: [],
        capabilitiesDrop: [],
        readOnlyRootFilesystem: false,
        noNewPrivileges: false,
        unmaskedProc: false,
      },
      stdin: false,
      stdinOnce: false,
      tty: false,
    });
    await runtime.startContainer(id);
    const config = testConfig({
      systemLogs,
      usesHostFilesystem: false,
      server: {
        port: 0,
        host: '127.0.0.1',
        ...tls(serving),
        clientCaPem: ca.certificatePem,
        loadsCertificateLazily: true,
        onRenewed: (listener) => {
          renew = listener;
          return () => (renew = undefined);
        },
      },
    });
    const logger = silentLogger();
    const pods = new NodePods();
    pods.byUid.set('u1', stub({ current: pod }));
    const { informers } = new FakeCluster().dependencies();
    node = new LocalNode(config, await measureHost(), api, informers, runtime, logger, stub({}), new PodAddressPool());
    const usage = new NodeUsage(runtime, reporter);
    const metrics = new NodeMetrics(
      config,
      runtime,
      clock,
      node,
      pods,
      usage,
      new FileSystems(clock),
      new DirectorySizes(clock),
    );
    const finder = new PodFinder(runtime, pods);
    server = new NodeServer(
      config,
      logger,
      node,
      new NodeAccess(config, new DelegatedAccess({ client: api, clock, logger })),
      new Reports(
        config,
        runtime,
        new Registry(),
        logger,
        () => ({ time: 1 }),
        pods,
        stub({ metrics: new ProbeMetrics() }),
        metrics,
        usage,
      ),
      new ContainerLogs(runtime, clock, finder),
      new RemoteCommands(runtime, finder, new EarlyAttachments()),
      new PortForwarder(runtime, logger, finder),
    );
    await server.onModuleInit();
  });
  afterAll(async () => {
    await server.onModuleDestroy();
    expect(renew).toBeUndefined();
    await runtime.close();
    rmSync(home, { recursive: true });
  });

  it("takes the preferred port unless it is in use or belongs to the machine's kubelet", async () => {
    const takes = async (preferredPort: number): Promise<number> => {
      const own = { port: 0, preferredPort, host: '127.0.0.1', ...tls(client), clientCaPem: ca.certificatePem };
      const [config, local, unused] = [
        testConfig({ server: own, kubeletDirectory: home }),
        stub<LocalNode>({}),
        {} as never,
      ];
      const other = new NodeServer(config, silentLogger(), local, unused, unused, unused, unused, unused);
      await other.onModuleInit();
      await other.onModuleDestroy();
      return local.port;
    };
    const free = await takes(node.port);
    expect(free).not.toBe(node.port);
    expect(await takes(free)).toBe(free);
    writeFileSync(join(home, 'cpu_manager_state'), '');
    expect(await takes(free)).not.toBe(free);
  });

  const tls = ({ certificatePem, keyPem }: KeyPair) => ({ certificatePem, keyPem });
  const credentials = () => ({ ca: ca.certificatePem, cert: client.certificatePem, key: client.keyPem });

  it('uses a renewed certificate without a restart', async () => {
    const renewed = await issueCertificate(ca, nodeRequest('n2', ['127.0.0.1']), Date.now());
    renew?.(renewed);
    const name = await new Promise((resolve, reject) => {
      const socket = tlsConnect({ host: '127.0.0.1', port: node.port, ...credentials() }, () => {
        resolve(socket.getPeerCertificate().subject.CN);
        socket.destroy();
      });
      socket.once('error', reject);
    });
    expect(name).toBe('system:node:n2');
    expect((await get('/healthz')).code).toBe(200);
  });

  const get = (path: string, options: https.RequestOptions = credentials()): Promise<{ code: number; body: string }> =>
    new Promise((resolve, reject) => {
      const request = https.get({ host: '127.0.0.1', port: node.port, path, agent: false, ...options }, (response) => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.on('end', () => resolve({ code: response.statusCode ?? 0, body: Buffer.concat(chunks).toString() }));
      });
      request.on('error', reject);
    });

  it('rejects clients without a certificate of the CA', async () => {
    expect(await get('/healthz')).toEqual({ code: 200, body: 'ok' });
    const unauthorized = { code: 401, body: 'Unauthorized\n' };
    expect(await get('/healthz', { ca: ca.certificatePem })).toEqual(unauthorized);
    const other = await createCa('other', Date.now());
    const { certificatePem: cert, keyPem: key } = await issueCertificate(other, kubeletClientRequest(), Date.now());
    expect(await get('/healthz', { ca: ca.certificatePem, cert, key })).toEqual(unauthorized);
  });

  it('serves the log files of the machine, and nothing outside their directory', async () => {
    mkdirSync(join(systemLogs, 'app'), { recursive: true });
    writeFileSync(join(systemLogs, 'app', '<b>.log'), 'started');
    writeFileSync(join(home, 'secret'), 'secret');
    symlinkSync(home, join(systemLogs, 'link'));
    expect((await get('/logs/')).body).toContain('<a href="app/">app/</a>');
    expect((await get('/logs/app/')).body).toContain('<a href="%3Cb%3E.log">&#60;b&#62;.log</a>');
    expect(await get('/logs/app')).toMatchObject({ code: 301 });
    expect(await get('/logs/app/%3Cb%3E.log')).toEqual({ code: 200, body: 'started' });
    for (const path of ['missing', 'link/secret', '..%2fsecret', '%00']) {
      expect(await get(`/logs/${path}`)).toMatchObject({ code: 404 });
    }
  });

  it('lets the API decide about bearer tokens', async () => {
    const withToken = (path: string, token: string) =>
      get(path, { ca: ca.certificatePem, headers: { authorization: `Bearer ${token}` } });
    expect(await withToken('/metrics/resource', 'prometheus')).toMatchObject({ code: 200 });
    expect(await withToken('/metrics/resource', 'wrong')).toMatchObject({ code: 401 });
    expect(await withToken('/pods', 'prometheus')).toEqual({
      code: 403,
      body: 'Forbidden (user=prometheus, verb=get, resource=nodes, subresource(s)=[pods proxy])\n',
    });
  });

  it('closes connections of too many clients without a certificate', async () => {
    const open = async (): Promise<Socket> => {
      const socket = tlsConnect({ host: '127.0.0.1', port: node.port, ca: ca.certificatePem });
      socket.on('error', () => undefined);
      await once(socket, 'secureConnect');
      return socket;
    };
    const idle = await Promise.all(Array.from({ length: 100 }, open));
    await once((await open()).resume(), 'close');
    expect((await get('/healthz')).code).toBe(200);
    for (const socket of idle) socket.destroy();
  });

  it.each([
    ['/nope', 404, '404 page not found\n'],
    ['/containerLogs/default/other/main', 404, 'pod does not exist\n'],
    ['/containerLogs/default/web/other', 404, 'container "other" not found in pod "web"\n'],
    [
      '/containerLogs/default/web/main?previous=true',
      400,
      'previous terminated container "main" in pod "web" not found\n',
    ],
    ['/containerLogs/default/web/main?tailLines=x', 400, 'unable to decode tailLines "x"\n'],
    ['/containerLogs/default/%2e%2e%2fetc/main', 404, 'pod does not exist\n'],
    ['/containerLogs/default/%zz/main', 400, 'the path is not properly encoded\n'],
    ['/exec/default/web/main?command=ls&output=1', 400, 'unable to upgrade: missing upgrade headers in request\n'],
  ])('GET %s responds with %d', async (path, code, body) => {
    expect(await get(path)).toEqual({ code, body });
  });

  it('serves logs', async () => {
    expect(await get('/containerLogs/default/web/main')).toEqual({ code: 200, body: 'one\ntwo\n' });
    expect(await get('/containerLogs/default/web/main?tailLines=1')).toEqual({ code: 200, body: 'two\n' });
  });

  it('serves pods, statistics and metrics', async () => {
    expect(JSON.parse((await get('/pods')).body)).toMatchObject({
      kind: 'PodList',
      items: [{ metadata: { name: 'web' } }],
    });
    expect(JSON.parse((await get('/runningpods/')).body)).toMatchObject({
      kind: 'PodList',
      items: [{ metadata: { namespace: 'default', name: 'web' }, spec: { containers: [{ name: 'main' }] } }],
    });
    expect(JSON.parse((await get('/stats/summary')).body)).toMatchObject({
      node: { nodeName: 'n1' },
      pods: [{ podRef: { name: 'web' }, containers: [{ name: 'main' }] }],
    });
    expect((await get('/metrics/resource')).body).toContain(
      'container_memory_working_set_bytes{container="main",namespace="default",pod="web"}',
    );
  });

  it('has a CPU rate although a newer report is published during the request', async () => {
    const stats = await runtime.machineStats();
    const reportAt = (time: number) => {
      reporter.last = { node: 'n1', machine: stub({ time, cpuNanoseconds: 0 }), containers: [] };
    };
    reportAt(stats.timestamp - 10_000);
    jest.spyOn(runtime, 'machineStats').mockImplementationOnce(async () => {
      reportAt(stats.timestamp + 1);
      return { ...stats, cpuNanoseconds: 5e9 };
    });
    expect(JSON.parse((await get('/stats/summary')).body).node.cpu.usageNanoCores).toBe(5e8);
  });

  const connect = (path: string, protocol: string): WebSocket =>
    new WebSocket(`wss://127.0.0.1:${node.port}${path}`, protocol, credentials());

  /** `ws` rejects the protocol name, so the handshake is done manually. */
  const connectTunnel = (path: string): Promise<WebSocket> =>
    new Promise((resolve, reject) => {
      const request = https.request({
        host: '127.0.0.1',
        port: node.port,
        path,
        ...credentials(),
        headers: {
          connection: 'Upgrade',
          upgrade: 'websocket',
          'sec-websocket-version': '13',
          'sec-websocket-key': Buffer.alloc(16).toString('base64'),
          'sec-websocket-protocol': 'SPDY/3.1+portforward.k8s.io',
        },
      });
      request.on('error', reject);
      request.on('upgrade', (response, stream, head) => {
        expect(response.headers['sec-websocket-protocol']).toBe('SPDY/3.1+portforward.k8s.io');
        const socket = new WebSocket(null as never, undefined, {});
        const internals = socket as unknown as { _isServer: boolean; setSocket(...args: unknown[]): void };
        internals._isServer = false;
        internals.setSocket(stream, head, { maxPayload: 0, allowSynchronousEvents: true });
        resolve(socket);
      });
      request.end();
    });

  it('runs commands, also with long arguments, and reports the result on the error channel', async () => {
    const run = (query: string): Promise<{ channels: Record<number, string> }> =>
      new Promise((resolve, reject) => {
        const channels: Record<number, string> = {};
        const socket = connect(`/exec/default/web/main?${query}`, 'v5.channel.k8s.io');
        socket.on('message', (data: Buffer) => {
          channels[data[0]!] = (channels[data[0]!] ?? '') + data.subarray(1).toString();
        });
        socket.on('error', reject);
        socket.on('close', () => resolve({ channels }));
      });
    const echo = await run('command=echo&command=hello&output=1&error=1');
    expect(echo.channels[1]).toBe('hello\n');
    expect(JSON.parse(echo.channels[3]!)).toEqual({ metadata: {}, status: 'Success' });
    const long = 'x'.repeat(1_000_000);
    expect((await run(`command=echo&command=${long}&output=1`)).channels[1]).toBe(`${long}\n`);
    const failing = await run('command=sh&command=-c&command=exit+3&stdout=true');
    expect(JSON.parse(failing.channels[3]!)).toMatchObject({
      status: 'Failure',
      reason: 'NonZeroExitCode',
      details: { causes: [{ reason: 'ExitCode', message: '3' }] },
    });
  });

  it('responds to an invalid stream request with an error instead of upgrading', async () => {
    const refused = await new Promise<number>((resolve) => {
      connect('/exec/default/web/main', 'v5.channel.k8s.io').on('unexpected-response', (_, response) =>
        resolve(response.statusCode ?? 0),
      );
    });
    expect(refused).toBe(400);
  });

  it('refuses a command for a container that does not run before the upgrade', async () => {
    const list = jest.spyOn(runtime, 'listContainers').mockResolvedValue([]);
    const refused = await new Promise((resolve) => {
      connect('/exec/default/web/main?command=id&output=1', 'v5.channel.k8s.io')
        .on('open', () => resolve(101))
        .on('unexpected-response', (_, response) => resolve(response.statusCode));
    }).finally(() => list.mockRestore());
    expect(refused).toBe(404);
  });

  it('refuses even an administrator another user in a container with runAsNonRoot', async () => {
    const path = '/exec/default/web/main?command=nestor.dev/user=0&command=id&output=1&administrator=1';
    const refused = await new Promise((resolve) => {
      connect(path, 'v5.channel.k8s.io').on('unexpected-response', (_, response) => resolve(response.statusCode));
    });
    expect(refused).toBe(403);
  });

  it('forwards ports through a SPDY tunnel', async () => {
    const echo = net.createServer((socket) => socket.pipe(socket));
    await new Promise<void>((resolve) => echo.listen(0, '127.0.0.1', resolve));
    const { port } = echo.address() as net.AddressInfo;
    const forward = jest.spyOn(runtime, 'portForward').mockImplementation(async () => net.connect(port, '127.0.0.1'));
    const socket = await connectTunnel('/portForward/default/web');
    const connection = spdy.connection.create(createWebSocketStream(socket), { protocol: 'spdy', isServer: false });
    connection.on('error', () => undefined);
    connection.start(3.1);
    const open = (streamtype: string): Promise<Duplex> =>
      new Promise((resolve, reject) => {
        const headers = { streamtype, port: '80', requestid: '0' };
        connection.request({ method: 'POST', path: '/', host: 'x', headers }, (error: Error | null, stream: Duplex) =>
          error === null ? resolve(stream) : reject(error),
        );
      });
    const error = await open('error');
    const data = await open('data');
    error.resume();
    const response = new Promise<string>((resolve) => data.once('data', (chunk: Buffer) => resolve(chunk.toString())));
    data.write('ping');
    expect(await response).toBe('ping');
    expect(forward).toHaveBeenCalledWith(expect.any(String), 80, 'pod');
    socket.terminate();
    echo.close();
    forward.mockRestore();
  });

  describe('a tunnel to a pod', () => {
    const tunnel = (path: string): https.RequestOptions => ({
      host: '127.0.0.1',
      port: node.port,
      path,
      ...credentials(),
      headers: { connection: 'Upgrade', upgrade: 'tcp' },
    });

    it.each([
      ['node', ''],
      ['pod', '&origin=pod'],
    ])('connects to a port of the pod from the %s', async (origin, query) => {
      const forward = jest.spyOn(runtime, 'portForward');
      const request = https.request(tunnel(`/podTunnel/default/web?port=80${query}`)).end();
      const [, socket] = (await once(request, 'upgrade')) as [unknown, Duplex];
      socket.write('ping');
      expect(String(await once(socket, 'data'))).toBe('ping');
      expect(forward).toHaveBeenCalledWith(expect.any(String), 80, origin);
      forward.mockRestore();
      socket.destroy();
    });

    it.each([
      ['/podTunnel/default/none?port=80', 404, 'pod does not exist\n'],
      ['/podTunnel/default/web?port=0', 400, 'invalid port\n'],
      ['/podTunnel/default/web?port=81', 502, 'connection refused\n'],
    ])('is rejected: %s', async (path, code, text) => {
      const forward = jest.spyOn(runtime, 'portForward').mockRejectedValue(new Error('connection refused'));
      const request = https.request(tunnel(path)).end();
      const [response] = (await once(request, 'response')) as [IncomingMessage];
      let body = '';
      for await (const chunk of response) body += String(chunk);
      expect([response.statusCode, body]).toEqual([code, text]);
      forward.mockRestore();
    });
  });
});

describe('CommandChannels', () => {
  it('sends all output before the status, even to a slow client', async () => {
    const sent: Buffer[] = [];
    const socket = {
      OPEN: 1,
      readyState: 1,
      on: () => socket,
      send: (data: Buffer, _options?: unknown, done?: () => void) => {
        sent.push(data);
        if (done !== undefined) setImmediate(done);
      },
      close: () => (socket.readyState = 3),
    };
    const channels = new CommandChannels(socket as unknown as WebSocket);
    const stdout = channels.writer(channel.stdout);
    for (const text of ['a', 'b', 'c']) stdout.write(text);
    await channels.finish({ status: 'Success' });
    expect(sent.map(String)).toEqual(['\x01a', '\x01b', '\x01c', '\x03{"status":"Success"}']);
  });
});

describe('logOptions', () => {
  it('parses the query of a log request', () => {
    const query = new URLSearchParams('follow=true&timestamps=true&sinceSeconds=10&limitBytes=5&stream=Stdout');
    expect(logOptions(query, 60_000)).toEqual({
      follow: true,
      timestamps: true,
      since: 50_000,
      limitBytes: 5,
      stream: 'Stdout',
    });
    expect(() => logOptions(new URLSearchParams('sinceTime=yesterday'), 0)).toThrow(
      'unable to decode sinceTime "yesterday"',
    );
  });
});
