import { BusServer } from '#bus/nest';
import { type ControllerDependencies, startController } from '#controller';
import { createHttpAdapter } from '#serving/extension-server';
import { type RunningComponent } from '#telemetry';
import { AutoscalerModule } from './src/autoscaler.module';
import { type AutoscalerConfig } from './src/config';

export { serverConfig } from '#serving/extension-server';
export { type AutoscalerConfig } from './src/config';
export { metricsService } from './src/metrics-service';
export { readComponents } from './src/monitoring/component-addresses';
export { prometheusConfig } from './src/prometheus/prometheus-config';

/** Starts the controller of HorizontalPodAutoscalers, and the server for metrics. */
export function createAutoscaler(
  config: AutoscalerConfig,
  dependencies: ControllerDependencies,
): Promise<RunningComponent> {
  const { bus, server } = config;
  return startController({
    name: 'autoscaler',
    module: AutoscalerModule,
    config,
    dependencies,
    transport: bus && new BusServer(bus, 'autoscaler'),
    ...(server === undefined ? {} : { httpAdapter: createHttpAdapter(server.keyPair, server.caPem) }),
  });
}
