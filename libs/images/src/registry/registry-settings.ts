import { X509Certificate } from 'node:crypto';
import { statSync } from 'node:fs';
import { certificatesIn } from '#http';
import { parseBlock } from '#network';
import { SettingsError } from '#process';
import { parseReference } from '../reference';
import { type RegistryConfig, type RegistryConfigs } from './endpoints';
import { type RegistryNetwork, standardCertDirectories } from './trust';

/** The node agent's settings of these names. */
export interface RegistrySettings {
  readonly REGISTRY_MIRRORS: readonly string[] | undefined;
  readonly INSECURE_REGISTRIES: readonly string[] | undefined;
  /** The content of the file. */
  readonly REGISTRY_CA_FILE: string | undefined;
  readonly REGISTRY_CERTS_DIR: string | undefined;
}

/** The options of an image store that follow from the settings and the environment. @throws SettingsError */
export function registryOptionsOf(
  settings: RegistrySettings,
  env: NodeJS.ProcessEnv,
): { readonly registries: RegistryConfigs; readonly network: RegistryNetwork } {
  const { REGISTRY_CA_FILE: extraCa, REGISTRY_CERTS_DIR: own } = settings;
  const registries: Record<string, RegistryConfig> = {};
  for (const entry of settings.INSECURE_REGISTRIES ?? []) {
    const name = parseBlock(entry) === undefined ? registryNamed(entry.replace(/^https?:\/\/|\/$/g, '')) : entry;
    if (name === undefined)
      refuse(
        `INSECURE_REGISTRIES has ${entry}, but takes hosts like registry.example:5000, and networks like 10.0.0.0/8`,
      );
    registries[name] = { isInsecure: true };
  }
  for (const entry of settings.REGISTRY_MIRRORS ?? []) {
    const [name, url] = mirrorOf(entry);
    registries[name] = { ...registries[name], mirrors: [...(registries[name]?.mirrors ?? []), url] };
  }
  if (extraCa !== undefined && !hasCertificates(extraCa))
    refuse('REGISTRY_CA_FILE must have certificates in PEM format');
  if (own !== undefined && statSync(own, { throwIfNoEntry: false })?.isDirectory() !== true)
    refuse(`REGISTRY_CERTS_DIR is ${own}, which is not a directory`);
  const certDirectories = [...(own === undefined ? [] : [own]), ...standardCertDirectories(env)];
  return { registries, network: { env, extraCa, certDirectories } };
}

/** `registry=URL`. A URL alone is a mirror of Docker Hub, as in Docker's `registry-mirrors`. */
function mirrorOf(entry: string): readonly [registry: string, url: string] {
  const [, registry = 'docker.io', url = ''] = /^(?:([^=/]*)=)?(.*)$/s.exec(entry) ?? [];
  if (entry.includes('@')) refuse('REGISTRY_MIRRORS must not contain a login: save it with docker login');
  const name = registryNamed(registry);
  if (name !== undefined && /^https?:\/\/[^?#]+$/.test(url) && URL.canParse(url)) return [name, url];
  return refuse(`REGISTRY_MIRRORS has ${entry}, but takes entries like docker.io=https://mirror.example`);
}

/** The name as image references have it; undefined if they cannot have it. */
function registryNamed(host: string): string | undefined {
  const isHost = !host.includes('/') && (/[.:]/.test(host) || host === 'localhost');
  return isHost ? parseReference(`${host}/image`)?.registry : undefined;
}

function hasCertificates(text: string): boolean {
  try {
    return certificatesIn(text).map((pem) => new X509Certificate(pem)).length > 0;
  } catch {
    return false;
  }
}

function refuse(problem: string): never {
  throw new SettingsError([`${problem}.`]);
}
