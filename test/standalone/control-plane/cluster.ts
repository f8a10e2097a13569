import { createECDH, createPrivateKey } from 'node:crypto';
import { systemClock } from '#machinery';
import { type App, processUser } from '#process';
import { createLogger, type Logger } from '#telemetry';
import { electedComponents, gateway, nodeAgent } from '../../../apps/components';
import { electionDefaults } from '../../../apps/composition';
import { component as store } from '../../../apps/store/component';
import { runApps } from '../../../libs/process/src/run-app';
import { Host } from './stand-ins/host';
import { API_PORT } from './stand-ins/https';
import { Broker, NATS_PORT } from './stand-ins/nats';
import { PEER_PORT } from './stand-ins/peers';
import { type Kernel, Process } from './world/kernel';
import { type Network } from './world/network';

const STORE_PORT = 2379;
const RESTART_MS = 1_000;

export type Program = 'store' | 'nats' | 'gateway' | 'controllers' | 'agent';

const layout: Readonly<Record<string, readonly Program[]>> = {
  'server-1': ['store', 'nats', 'gateway', 'controllers', 'agent'],
  'server-2': ['store', 'nats', 'gateway', 'controllers', 'agent'],
  'server-3': ['store', 'agent'],
  'worker-1': ['agent'],
  'worker-2': ['agent'],
};

/** A program on a host, which is restarted when it exits. */
export class Daemon {
  process: Process | undefined;
  /** Sends SIGTERM. */
  terminate = (): void => undefined;

  constructor(
    private readonly cluster: Cluster,
    readonly host: Host,
    readonly program: Program,
  ) {}

  get name(): string {
    return `${this.host.name}/${this.program}`;
  }

  /** Does nothing if it runs, or its host has no power. */
  start(): void {
    if (!this.host.isOn || (this.process !== undefined && this.process.state !== 'dead')) return;
    const process = new Process(this.cluster.kernel, this.host, this.program);
    this.process = process;
    this.terminate = () => this.exit(process);
    process.after(0, () => void this.run(process));
  }

  private async run(process: Process): Promise<void> {
    const { kernel, network, brokers } = this.cluster;
    if (this.program === 'nats') return new Broker(network, brokers).start();
    await runApps(this.cluster.configure(this.host, this.program), {
      args: [],
      env: {},
      // Time slices are kept by clock, so each process needs its own.
      clock: {
        ...systemClock,
        setTimer(ms, callback) {
          process.assertIsRunning();
          return systemClock.setTimer(ms, callback);
        },
      },
      random: Math.random,
      print: (_, text) => kernel.trace(() => text.trim()),
      createLogger: (name) => createTraceLogger(kernel, name),
      on: (event, listener) => {
        if (event === 'SIGTERM') this.terminate = () => void process.after(0, () => listener(event));
      },
      exit: (code) => {
        kernel.count(`${this.program} exited with ${code}`);
        this.exit(process);
      },
    });
  }

  private exit(process: Process): void {
    process.kill();
    process.kernel.director.after(RESTART_MS, () => this.start());
  }
}

/** The machines, and the settings of their programs. */
export class Cluster {
  readonly kernel: Kernel;
  readonly hosts: Host[];
  readonly daemons: Daemon[];
  readonly brokers = new Set<Broker>();
  /** `host:port` */
  readonly gateways: string[];
  private readonly servers: Host[];
  private readonly drawn: Readonly<Record<string, string>>;

  constructor(readonly network: Network) {
    const { kernel } = network;
    const { random } = kernel;
    const drift = random.one([0, 0.001, 0.05]);
    this.kernel = kernel;
    this.hosts = Object.keys(layout).map(
      (name, index) => new Host(kernel, name, `192.0.2.${index + 1}`, 1 + drift * (2 * random.next() - 1)),
    );
    this.daemons = this.hosts.flatMap((host) => layout[host.name]!.map((program) => new Daemon(this, host, program)));
    this.servers = this.daemonsOf('store').map(({ host }) => host);
    this.gateways = this.daemonsOf('gateway').map(({ host }) => `${host.address}:${API_PORT}`);
    this.drawn = {
      STORE_HISTORY: random.one(['5s', '20s', '5m']),
      STORE_SNAPSHOT_BYTES: String(random.one([64, 256]) * 1024),
      SHARED_ELECTION: String(random.chance(0.75)),
    };
    kernel.trace(() => `settings ${JSON.stringify({ ...this.drawn, drift })}`);
    network.machines.push(...this.hosts);
    for (const { files } of this.hosts) {
      files.set('/servers', JSON.stringify(this.servers.map(({ name, address }) => ({ name, address }))));
      files.set('/key', signingKey).set('/certificate', 'certificate');
      for (const { name } of electedComponents()) files.set(`/${name}.crt`, processUser(name));
    }
  }

  daemonsOf(program: Program): Daemon[] {
    return this.daemons.filter((daemon) => daemon.program === program);
  }

  /** As `nestor server` configures its processes. Address ranges are small, so that addresses are soon used again. */
  configure(host: Host, program: Exclude<Program, 'nats'>): App[] {
    const { name, address } = host;
    const API_SERVERS = this.gateways.map((gateway) => `https://${gateway}`).join();
    const serving = { SERVING_CERT_FILE: '/certificate', SERVING_KEY_FILE: '/key', CLIENT_CA_FILE: '/certificate' };
    switch (program) {
      case 'store': {
        const env = {
          ...this.drawn,
          STORE_NAME: name,
          STORE_DATA_DIR: '/store',
          LISTEN_ADDRESS: `127.0.0.1:${STORE_PORT}`,
          STORE_INITIAL_CLUSTER: this.servers.map((one) => `${one.name}=http://${one.address}:${PEER_PORT}`).join(),
        };
        return [{ component: store, env }];
      }
      case 'gateway': {
        const members = [...new Set([host, ...this.servers])];
        const env = {
          ...this.drawn,
          ...serving,
          LISTEN_ADDRESS: `${address}:${API_PORT}`,
          STORE_ENDPOINTS: members.map((one) => `http://${one.address}:${STORE_PORT}`).join(),
          NATS_URL: `nats://${address}:${NATS_PORT}`,
          NATS_ACCOUNT_SEED_FILE: '/key',
          SERVICE_ACCOUNT_KEY_FILE: '/key',
          SERVERS_FILE: '/servers',
          GATEWAY_WORKERS: '0',
          SERVICE_CIDR: '10.96.0.0/28',
          NODE_PORT_RANGE: '30000-30007',
        };
        return [{ component: gateway, env }];
      }
      case 'controllers':
        return electedComponents().map((component) => {
          const tls = { TLS_CA_FILE: '/certificate', TLS_CERT_FILE: `/${component.name}.crt`, TLS_KEY_FILE: '/key' };
          const election = this.drawn['SHARED_ELECTION'] === 'true' ? electionDefaults(component.name) : {};
          return { component, env: { ...election, ...tls, API_SERVERS, NODE_CIDR_MASK_SIZE: '27' } };
        });
      case 'agent':
        return [
          {
            component: nodeAgent,
            env: {
              ...serving,
              API_SERVERS,
              RUNS_ON_SERVER: String(name === 'server-1'),
              RUNTIME: 'fake',
              DATA_DIR: '/data',
            },
          },
        ];
    }
  }
}

/** The product survives most exceptions by logging them. These types are defects, whatever the faults were. */
const defects: ReadonlySet<string | undefined> = new Set(['TypeError', 'RangeError', 'ReferenceError', 'SyntaxError']);

function createTraceLogger(kernel: Kernel, component: string): Logger {
  const write = (line: string): void => {
    const entry = JSON.parse(line) as Record<string, unknown> & { msg: string; err?: Record<string, string> };
    const { msg, err, level: _level, time: _time, name: _name, ...fields } = entry;
    kernel.trace(() => `log ${component}: ${msg} ${JSON.stringify({ ...fields, error: err?.['message'] })}`);
    if (defects.has(err?.['type']) || msg === 'the store has failed')
      kernel.fail('no-crash', `${component}: ${msg}: ${err?.['stack']}`);
  };
  return createLogger(component, { level: 'info', destination: { write } });
}

/** The same key in each run. */
const signingKey = ((): string => {
  const secret = Buffer.alloc(32, 1);
  const curve = createECDH('prime256v1');
  curve.setPrivateKey(secret);
  const point = curve.getPublicKey();
  const [d, x, y] = [secret, point.subarray(1, 33), point.subarray(33)].map((part) => part.toString('base64url'));
  const key = createPrivateKey({ format: 'jwk', key: { kty: 'EC', crv: 'P-256', d, x, y } });
  return key.export({ type: 'pkcs8', format: 'pem' }).toString();
})();
