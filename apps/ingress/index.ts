import { type Bus } from '#bus';
import { type ControllerDependencies, startController } from '#controller';
import { delay } from '#machinery';
import { type RunningComponent } from '#telemetry';
import { AccessLog } from './src/access-log/access-log';
import { type IngressConfig, type IngressPorts } from './src/config';
import { IngressModule } from './src/ingress.module';

export { ingressConfig } from './src/config';

export interface RunningIngress extends RunningComponent {
  /** Where it listens. */
  readonly ports: IngressPorts;
}

/** Starts to serve Ingresses, and resolves when it has their rules and listens. Rejects if a port is in use. */
export async function createIngress(
  config: IngressConfig,
  dependencies: ControllerDependencies,
  bus: Bus,
): Promise<RunningIngress> {
  let ports: IngressPorts = config;
  const root = config.acme === undefined ? IngressModule : (await import('./src/acme/acme.module.js')).AcmeModule;
  let isStopping = false;
  const log = config.hasAccessLog ? new AccessLog(bus, dependencies) : undefined;
  const edge = { ...config.edge, onAccess: log?.add, isReady: () => !isStopping };
  const own = { ...config, edge, onListening: (opened: IngressPorts) => void (ports = opened) };
  const running = await startController({ name: 'ingress', module: root, config: own, dependencies }).catch(
    async (error: unknown) => {
      await log?.stop();
      throw error;
    },
  );
  const stop = async (): Promise<void> => {
    // Load balancers need not react if a successor takes the ports.
    isStopping = !config.succession?.isReplaced();
    if (isStopping && config.shutdownDelayMs) await delay(dependencies.clock, config.shutdownDelayMs);
    await running.stop().finally(() => log?.stop());
  };
  return { ...running, ports, stop };
}
