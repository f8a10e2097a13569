import { type ControllerDependencies, startController } from '#controller';
import { type RunningComponent } from '#telemetry';
import { type IngressConfig, type IngressPorts } from './src/config';
import { IngressModule } from './src/ingress.module';

export { ingressConfig } from './src/config';

export interface RunningIngress extends RunningComponent {
  /** Where it listens. */
  readonly ports: IngressPorts;
}

/** Starts to serve Ingresses. Rejects if a port is in use. */
export async function createIngress(
  config: IngressConfig,
  dependencies: ControllerDependencies,
): Promise<RunningIngress> {
  let ports: IngressPorts = config;
  const own = { ...config, onListening: (opened: IngressPorts) => void (ports = opened) };
  const root = config.acme === undefined ? IngressModule : (await import('./src/acme/acme.module.js')).AcmeModule;
  const running = await startController({ name: 'ingress', module: root, config: own, dependencies });
  return { ...running, ports };
}
