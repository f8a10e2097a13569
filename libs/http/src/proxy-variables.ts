import { BlockList, isIP } from 'node:net';

/** `HTTPS_PROXY` or `HTTP_PROXY` is not the URL of a proxy. */
export class ProxyVariableError extends Error {
  override readonly name = 'ProxyVariableError';
}

/** Whether the host name of a URL is `localhost` or a loopback address. */
export function isLoopback(hostname: string): boolean {
  return hostname === 'localhost' || hostname === '[::1]' || /^127\.\d+\.\d+\.\d+$/.test(hostname);
}

/**
 * The proxy for a URL by the rules of Go, and so of kubectl and Docker: `HTTPS_PROXY` or `HTTP_PROXY` by its scheme, unless the
 * host is in `NO_PROXY` or on the loopback interface. Variables in upper case take precedence.
 * @throws ProxyVariableError
 */
export function proxyFor(url: URL, env: NodeJS.ProcessEnv, schemes = /^https?:/i): URL | undefined {
  const read = (name: string): string => env[name] || env[name.toLowerCase()] || '';
  const name = url.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY';
  const text = read(name).trim();
  if (text === '' || isLoopback(url.hostname)) return undefined;
  const exceptions = read('NO_PROXY').toLowerCase().split(',');
  if (exceptions.some((entry) => covers(entry.trim(), url))) return undefined;
  const withScheme = text.includes('://') ? text : `http://${text}`;
  if (schemes.test(withScheme) && URL.canParse(withScheme)) return new URL(withScheme);
  // The value may contain a password.
  throw new ProxyVariableError(`${name} must be the URL of an HTTP or HTTPS proxy, like http://proxy.example:3128`);
}

function covers(entry: string, url: URL): boolean {
  const host = url.hostname.replace(/^\[|\]$/g, '');
  if (entry === '*') return true;
  if (entry.includes('/')) return isInCidr(host, entry);
  const [, withPort, port] = /^(\[.+\]|[^:]+):(\d+)$/.exec(entry) ?? [];
  if (port !== undefined && port !== (url.port || (url.protocol === 'https:' ? '443' : '80'))) return false;
  const name = (withPort ?? entry).replace(/^\[|\]$/g, '');
  if (isIP(name) !== 0) return isInCidr(host, `${name}/${isIP(name) === 4 ? 32 : 128}`);
  if (name === '' || isIP(host) !== 0) return false;
  // `.example.com` and `*.example.com` cover the subdomains, `example.com` itself as well.
  const domain = name.replace(/^\*\./, '.');
  return domain.startsWith('.') ? host.endsWith(domain) : `.${host}`.endsWith(`.${domain}`);
}

/** Not the function of `#network`, which every client would then load. */
function isInCidr(host: string, cidr: string): boolean {
  const [, base = '', bits] = /^(.*)\/(\d+)$/.exec(cidr) ?? [];
  const version = isIP(base);
  if (version === 0 || version !== isIP(host) || Number(bits) > (version === 4 ? 32 : 128)) return false;
  const [block, family] = [new BlockList(), version === 4 ? 'ipv4' : 'ipv6'] as const;
  block.addSubnet(base, Number(bits), family);
  return block.check(host, family);
}
