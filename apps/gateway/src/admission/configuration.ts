import { readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { errorMessage, struct } from '#machinery';
import { SettingsError } from '#process';
import { type AdmissionConfig } from '../config';
import {
  any,
  type ConfigurationKind,
  decodeConfiguration,
  invalidFile,
  list,
  string,
} from '../core/configuration/configuration-file';
import { readPodSecurityConfig } from './built-in/pod-security/configuration';
import { readQuotaConfig } from './built-in/resource-quota/configuration';

interface Plugin {
  readonly name?: string;
  readonly path?: string;
  readonly configuration?: unknown;
}

const file: ConfigurationKind = {
  title: 'the admission configuration',
  apiVersion: 'apiserver.config.k8s.io/v1',
  kind: 'AdmissionConfiguration',
  fields: { plugins: list(struct('AdmissionPluginConfiguration', { name: string, path: string, configuration: any })) },
};

/** Plugins that can be configured. Each gets YAML or JSON. */
const readers: Readonly<Record<string, (text: string) => AdmissionConfig>> = {
  PodSecurity: (text) => ({ podSecurity: readPodSecurityConfig(text) }),
  ResourceQuota: (text) => ({ limitedResources: readQuotaConfig(text) }),
};

/** Reads upstream's `AdmissionConfiguration`, YAML or JSON. @throws SettingsError if it is unreadable or invalid */
export function readAdmissionConfiguration(path: string): AdmissionConfig {
  const { content, strictErrors } = decodeConfiguration<{ plugins: readonly Plugin[] }>(read(path), file);
  const { plugins = [] } = content;
  const problems = plugins.flatMap(({ name = '' }, index) => {
    if (!Object.hasOwn(readers, name)) {
      return [`the plugin ${JSON.stringify(name)} cannot be configured; possible: ${Object.keys(readers).join(', ')}`];
    }
    return plugins.findIndex((other) => other.name === name) < index ? [`${name} is configured more than once`] : [];
  });
  if (strictErrors.length + problems.length > 0) throw invalidFile(file.title, [...strictErrors, ...problems]);
  const parts = plugins.map(({ name = '', path: own = '', configuration }) => {
    // As upstream: a path is relative to this file, and has precedence.
    if (own !== '') return readers[name]?.(read(resolve(dirname(path), own)));
    return configuration === undefined ? undefined : readers[name]?.(JSON.stringify(configuration));
  });
  return Object.assign({}, ...parts) as AdmissionConfig;
}

function read(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    throw new SettingsError([`${file.title} cannot be read: ${errorMessage(error)}`]);
  }
}
