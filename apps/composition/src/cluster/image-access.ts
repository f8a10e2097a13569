import { ownNamespace } from '#cluster';
import {
  createImageLogins,
  type ImageLogins,
  type ImageStoreOptions,
  type RegistryNetwork,
  registryOptionsOf,
} from '#images';
import { systemClock } from '#machinery';
import { settingsWith } from '#process';
import { connectToHostLoopback } from '#runtime';
import { type Logger } from '#telemetry';
import { component as nodeAgent } from '../../../node-agent/component';
import { type ClusterConfig } from '../config/cluster-config';

const agentSettings = (config: ClusterConfig) => settingsWith(nodeAgent.settings, config.settingsOf(nodeAgent.name));

/**
 * The logins that the nodes of a cluster have on this machine, for a process that does not run the nodes.
 * @param signal kills credential helpers and providers that still run
 * @throws SettingsError
 */
export function imageLoginsOf(config: ClusterConfig, logger: Logger, signal?: AbortSignal): ImageLogins {
  return createImageLogins(agentSettings(config), { env: process.env, clock: systemClock, logger, signal });
}

/** How the nodes of a cluster reach registries. @throws SettingsError */
export function registryAccessOf(config: ClusterConfig): Pick<ImageStoreOptions, 'registries' | 'network'> {
  const { registries, network } = registryOptionsOf(agentSettings(config), process.env);
  return { registries, network: { ...network, connectToLoopback: hostLoopback() } };
}

/** Undefined unless this process is in the user namespace of a cluster without root, which has a loopback interface of its own. */
export function hostLoopback(): RegistryNetwork['connectToLoopback'] {
  const namespace = ownNamespace();
  return namespace === undefined ? undefined : (ip, port) => connectToHostLoopback(namespace, ip, port);
}
