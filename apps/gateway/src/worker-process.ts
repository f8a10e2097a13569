import { type Socket } from 'node:net';
import { type Server } from 'node:https';
import { createInProcessBus } from '#bus';
import { systemClock } from '#machinery';
import { ChannelStore } from '#store/channel';
import { createLogger, processMetrics } from '#telemetry';
import { type ParentFindings, type SharedServing } from './config';
import { createGateway, type RunningGateway } from './gateway';
import {
  type FromWorker,
  type Identities,
  type Question,
  ReceivedConfig,
  storeChannel,
  type ToWorker,
} from './lifecycle/workers';

const say = (message: FromWorker): void => void process.send?.(message);

/** Gets connections and the metrics of all processes from the gateway that listens. */
class FromParent implements SharedServing {
  readonly isWorker = true;
  private server: Server | undefined;
  private readonly waiting: Record<Question, ((text: string) => void)[]> = {
    metrics: [],
    problems: [],
    parts: [],
    state: [],
  };

  constructor(
    private readonly port: number,
    private readonly store: ChannelStore,
  ) {}

  catchUp(): Promise<void> {
    return this.store.catchUp();
  }

  listen(server: Server): Promise<number> {
    this.server = server;
    return Promise.resolve(this.port);
  }

  close(): void {
    this.server = undefined;
  }

  renderMetrics(): Promise<string> {
    return this.ask('metrics');
  }

  async askParent<Topic extends keyof ParentFindings>(topic: Topic): Promise<ParentFindings[Topic]> {
    return JSON.parse(await this.ask(topic)) as ParentFindings[Topic];
  }

  /** @param socket undefined if the client has disconnected meanwhile */
  take(socket: Socket | undefined): void {
    if (this.server === undefined || socket === undefined) {
      socket?.destroy();
      say({ type: 'closed' });
      return;
    }
    socket.once('close', () => say({ type: 'closed' }));
    this.server.emit('connection', socket);
  }

  respond(question: Question, text: string): void {
    for (const resolve of this.waiting[question].splice(0)) resolve(text);
  }

  private ask(question: Question): Promise<string> {
    return new Promise((resolve) => {
      if (this.waiting[question].push(resolve) === 1) say({ type: 'question', question });
    });
  }
}

/** Serves the API in a process that another gateway has started, until SIGTERM or until that gateway exits. */
export function runWorker(identities: Identities): void {
  const clock = systemClock;
  let gateway: Promise<RunningGateway> | undefined;
  let config: ReceivedConfig | undefined;
  let parent: FromParent | undefined;
  const store = new ChannelStore(storeChannel(process));

  const start = ({ config: plain, logLevel }: Extract<ToWorker, { type: 'start' }>): void => {
    const logger = createLogger('gateway', { level: logLevel });
    const bus = createInProcessBus({ clock, random: Math.random, logger });
    config = new ReceivedConfig(plain, identities);
    parent = new FromParent(plain.options.port, store);
    gateway = createGateway({ ...config.gatewayConfig(), shared: parent }, { store, bus, logger, clock });
    gateway.then(
      () => say({ type: 'ready' }),
      (error: unknown) => {
        logger.error({ err: error }, 'the worker does not start');
        process.exit(1);
      },
    );
  };
  const receive = async (message: ToWorker, socket: Socket | undefined): Promise<void> => {
    if (message.type === 'start') start(message);
    else if (message.type === 'credentials') config?.renew(message.credentials);
    else if (message.type === 'connection') {
      say({ type: 'taken', id: message.id });
      parent?.take(socket);
    } else if (message.type === 'answer') parent?.respond(message.question, message.text);
    else if (message.type === 'metrics') {
      const registries = [(await gateway)?.metrics, processMetrics()].filter((registry) => registry !== undefined);
      say({ type: 'metrics', metrics: await Promise.all(registries.map((registry) => registry.getMetricsAsJSON())) });
    }
  };
  process.on('message', (message: ToWorker, socket: Socket | undefined) => void receive(message, socket));
  process.once('disconnect', () => process.exit());
  process.once('SIGTERM', () => {
    void (gateway ?? Promise.resolve(undefined)).then((running) => running?.stop()).finally(() => process.exit());
  });
  // Ctrl+C reaches all processes of the terminal. The parent decides when its workers stop.
  process.on('SIGINT', () => undefined);
}
