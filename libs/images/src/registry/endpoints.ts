import { isLoopback } from '#http';
import { isInCidr } from '#network';

/** How to connect to a registry. */
export interface RegistryConfig {
  /** URLs of mirrors (`https://mirror.example`), which are tried in order before the registry. */
  readonly mirrors?: readonly string[];
  /** Accept any certificate, and HTTP, like Docker's `insecure-registries`. Default: true on a loopback address. */
  readonly isInsecure?: boolean;
  /** Use only HTTP, or only HTTPS. Overrides `isInsecure`. */
  readonly plainHttp?: boolean;
  /** Accept any certificate. Overrides `isInsecure`. */
  readonly skipTlsVerify?: boolean;
  /** PEM certificates of the CAs to trust instead of the default ones. */
  readonly ca?: string;
}

/** By the registry's name in image references, like `docker.io` or `registry.example:5000`, or by a CIDR with its address. */
export type RegistryConfigs = Readonly<Record<string, RegistryConfig>>;

/** A registry or one of its mirrors. */
export interface Endpoint {
  /** The URL without a trailing slash: scheme and host, and for mirrors maybe a path. */
  readonly base: string;
  /** The name of its folder in `certs.d`, if that is not its host. */
  readonly name?: string;
  readonly isMirror: boolean;
  /** Whether its redirects and its token server may use HTTP. */
  readonly allowsPlain: boolean;
  readonly skipTlsVerify: boolean;
  readonly ca?: string;
  /** The same with the other scheme, for an insecure registry, which may speak either. */
  readonly alternative?: Endpoint;
}

const dockerHub = 'registry-1.docker.io';

/**
 * The endpoints for the images of a registry, in order. The registry itself is the last. Throws if the URL of a mirror is
 * invalid.
 */
export function endpointsOf(registry: string, configs: RegistryConfigs): Endpoint[] {
  const own = configOf(registry, configs);
  const mirrors = (own.mirrors ?? []).map((mirror) => {
    const url = new URL(mirror);
    if (!/^https?:$/.test(url.protocol)) throw new Error(`the mirror ${mirror} is neither http nor https`);
    return endpoint(mirror.replace(/\/+$/, ''), true, configOf(url.host, configs));
  });
  return [...mirrors, registryEndpoint(registry, own)];
}

/** The URL of a repository. The path of a mirror is followed by `/v2` unless it has it, as Harbor's `/v2/<project>` does. */
export function repositoryUrl({ base }: Endpoint, repository: string): string {
  return `${base}${new URL(base).pathname.split('/').includes('v2') ? '' : '/v2'}/${repository}`;
}

function registryEndpoint(registry: string, config: RegistryConfig): Endpoint {
  const at = (scheme: string): Endpoint =>
    registry === 'docker.io'
      ? { ...endpoint(`${scheme}://${dockerHub}`, false, config), name: registry }
      : endpoint(`${scheme}://${registry}`, false, config);
  if (!config.isInsecure) return at(config.plainHttp ? 'http' : 'https');
  // Most registries on a loopback address have no certificate.
  const [first, second] = isLoopback(hostnameOf(registry))
    ? (['http', 'https'] as const)
    : (['https', 'http'] as const);
  return { ...at(first), alternative: at(second) };
}

function configOf(host: string, configs: RegistryConfigs): RegistryConfig {
  const network = Object.keys(configs).find((key) => key.includes('/') && isInCidr(hostnameOf(host), key));
  const config = { isInsecure: isLoopback(hostnameOf(host)), ...configs[network ?? ''], ...configs[host] };
  const isExplicit = config.plainHttp !== undefined || config.skipTlsVerify !== undefined;
  return isExplicit ? { ...config, isInsecure: false } : config;
}

function endpoint(base: string, isMirror: boolean, config: RegistryConfig): Endpoint {
  const skipTlsVerify = config.skipTlsVerify ?? config.isInsecure ?? false;
  return { base, isMirror, allowsPlain: base.startsWith('http:') || skipTlsVerify, skipTlsVerify, ca: config.ca };
}

function hostnameOf(host: string): string {
  return host.replace(/:\d+$/, '');
}
