import { electionSettings } from '#process';
import { components } from '../../../components';
import { type ClusterConfig, labelOf } from './cluster-config';
import { type Value } from './keys';
import { serverOptions } from './server-options';

/** Notes on values that differ from their defaults, and have no effect together with the others. */
export function ineffectiveValues(config: ClusterConfig): string[] {
  const notes = [...config.values.values()].flatMap((value) => {
    const reason = value.text === value.key.setting.default ? undefined : reasonOf(value, config);
    return reason === undefined ? [] : [`${labelOf(value)} has no effect ${reason}`];
  });
  // Several components may have a variable.
  return [...new Set(notes)];
}

function reasonOf(
  { key: { path, name: keyName, component, setting }, text }: Value,
  { options, values }: ClusterConfig,
): string | undefined {
  const inFederation = 'with --federation, which runs no pods';
  if (path in serverOptions || keyName in electionSettings) return 'without nestor server';
  if (/^registry./.test(path)) return options.registry ? undefined : 'without --registry';
  if (component === undefined) {
    return options.federation && (path === 'nodes' || (path === 'runtime' && text !== 'fake'))
      ? inFederation
      : undefined;
  }
  const { runsIn = ['cluster'] } = components.find(({ name }) => name === component) ?? {};
  const kinds = options.federation ? ['federation'] : ['cluster', 'servers'];
  if (runsIn.length > 0 && !runsIn.some((kind) => kinds.includes(kind))) {
    return options.federation ? inFederation : 'without --federation';
  }
  if (component === 'ingress' && !options.ingress) return 'without --ingress';
  if (component === 'dns' && options.runtime === 'fake') return 'with simulated pods, which need no DNS';
  const needsPods =
    /^components\.node-agent\.(IMAGE_|REGISTRY_|INSECURE_REG|DOCKER_LOGINS|PREFER_LOCAL|MINIMUM_IMAGE|EVICTION|SERVICE_PROXY|OVERLAY|HOST_ROOT)/.test(
      path,
    );
  if (needsPods && options.runtime === 'fake') return 'with simulated pods';
  if (setting.needs === 'STORE_INITIAL_CLUSTER') return options.ha ? undefined : 'without --ha';
  return setting.needs === undefined || values.has(`components.${component}.${setting.needs}`)
    ? undefined
    : `without ${setting.needs}`;
}
