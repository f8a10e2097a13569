import { type ControllerDependencies, startController } from '#controller';
import { type RunningComponent } from '#telemetry';
import { crds } from './src/api/crds';
import { installCrds } from './src/api/install-crds';
import { type FederationConfig } from './src/config';
import { FederationModule } from './src/federation.module';

export { federationConfig } from './src/config';

/** Installs the API groups of Karmada, and starts to place workloads on member clusters. */
export async function createFederation(
  config: FederationConfig,
  dependencies: ControllerDependencies,
): Promise<RunningComponent> {
  await installCrds(dependencies.client, dependencies.clock, crds);
  return startController({ name: 'federation', module: FederationModule, config, dependencies });
}
