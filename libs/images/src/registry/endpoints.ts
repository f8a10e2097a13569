/** How to connect to a registry. */
export interface RegistryConfig {
  /** URLs of mirrors (`https://mirror.example`), which are tried in order before the registry. */
  readonly mirrors?: readonly string[];
  /** Use HTTP instead of HTTPS. Default: true for registries on a loopback address, as in containerd. */
  readonly plainHttp?: boolean;
  /** Accept any certificate. */
  readonly skipTlsVerify?: boolean;
  /** PEM certificates of the CAs to trust instead of the default ones. */
  readonly ca?: string;
}

export type RegistryConfigs = Readonly<Record<string, RegistryConfig>>;

/** A registry or one of its mirrors. */
export interface Endpoint {
  /** The URL without a trailing slash: scheme and host, and for mirrors maybe a path. */
  readonly base: string;
  readonly isMirror: boolean;
  /** Whether its redirects and its token server may use HTTP. */
  readonly allowsPlain: boolean;
  readonly skipTlsVerify: boolean;
  readonly ca?: string;
}

const dockerHub = 'registry-1.docker.io';

/**
 * The endpoints for the images of a registry, in order. The registry itself is the last. Throws if the URL of a mirror is
 * invalid.
 */
export function endpointsOf(registry: string, configs: RegistryConfigs): Endpoint[] {
  const own = configs[registry] ?? {};
  const mirrors = (own.mirrors ?? []).map((mirror) => {
    const url = new URL(mirror);
    if (!/^https?:$/.test(url.protocol)) throw new Error(`the mirror ${mirror} is neither http nor https`);
    return endpoint(mirror.replace(/\/+$/, ''), true, configs[url.host] ?? {});
  });
  const host = registry === 'docker.io' ? dockerHub : registry;
  const isPlain = own.plainHttp ?? isThisMachine(host);
  return [...mirrors, endpoint(`${isPlain ? 'http' : 'https'}://${host}`, false, own)];
}

function endpoint(base: string, isMirror: boolean, config: RegistryConfig): Endpoint {
  return {
    base,
    isMirror,
    allowsPlain: base.startsWith('http:') || config.skipTlsVerify === true,
    skipTlsVerify: config.skipTlsVerify ?? false,
    ...(config.ca === undefined ? {} : { ca: config.ca }),
  };
}

function isThisMachine(host: string): boolean {
  const name = host.replace(/:\d+$/, '');
  return name === 'localhost' || name === '[::1]' || /^127\.\d+\.\d+\.\d+$/.test(name);
}
