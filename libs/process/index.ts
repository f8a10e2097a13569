/**
 * The common parts of every process: declaration, settings, signals, health, connections. See README.md.
 *
 * ```ts
 * main(
 *   electedComponent({
 *     name: 'deployment-controller',
 *     description: 'rolls Deployments out',
 *     actsAs: [users.controller('deployment-controller')],
 *     settings: {},
 *     async create(settings, dependencies) {
 *       const { createDeploymentController } = await import('./index.js');
 *       return createDeploymentController({}, dependencies.forController('deployment-controller'));
 *     },
 *   }),
 * );
 * ```
 */
export { ClientFactory } from './src/client-factory';
export {
  busSettings,
  databaseSettings,
  electionSettings,
  extensionServerSettings,
  natsSettings,
  oidcSettings,
  processSettings,
} from './src/common-settings';
export { busPermissions, type Component, processUser } from './src/component';
export { ComponentDependencies } from './src/component-dependencies';
export { connect, connectBus, connectReporter, type ProcessIdentity } from './src/connect';
export { type ElectedComponent, electedComponent } from './src/elected-component';
export { holdHostMutex, withHostMutex } from './src/host-mutex';
export { hostAddresses, hostIpv6Address } from './src/host-addresses';
export { groupsOf, users } from './src/identities';
export { main } from './src/main';
export { type App, type ProcessContext } from './src/process-context';
export { ProcessReporter } from './src/process-reporter';
export { type Address } from './src/setting-kinds';
export {
  ineffectiveSettings,
  readSettings,
  type Setting,
  type Settings,
  SettingsError,
  type SettingsTable,
  settingsWith,
} from './src/settings';
