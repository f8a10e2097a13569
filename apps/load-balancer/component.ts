import { busSettings, type Component, connectReporter } from '#process';
import { type Registry } from '#telemetry';
import { type RunningLoadBalancer } from './index';
import { settings as own } from './src/settings';

const settings = { ...own, ...busSettings };

export const component: Component<typeof settings, { readonly metrics: Registry }, RunningLoadBalancer> = {
  name: 'load-balancer',
  description: 'one address for several gateways',
  runsIn: [],
  actsAs: [],
  settings,
  async create(values, { metrics }, { clock, logger }) {
    const { createLoadBalancer } = await import('./index.js');
    const config = {
      listen: values.LISTEN_ADDRESS,
      backends: values.BACKENDS,
      checkIntervalMs: values.CHECK_INTERVAL,
      checkTimeoutMs: values.CHECK_TIMEOUT,
      connectTimeoutMs: values.CONNECT_TIMEOUT,
    };
    return createLoadBalancer(config, { clock, logger, metrics });
  },
  async start(process) {
    const { settings: values, logger, signal } = process;
    const balancer = process.add(await this.create(values, process, process));
    process.ready('backends', () => {
      if (balancer.available() === 0) throw new Error('no gateway is ready');
    });
    if (values.API_SERVERS === undefined && values.NATS_URL === undefined) return;
    // In the background, because gateways may only be reachable through this process.
    connectReporter(process).catch((error: unknown) => {
      if (!signal.aborted) logger.error({ err: error }, 'the metrics of this process are not reported');
    });
  },
};
