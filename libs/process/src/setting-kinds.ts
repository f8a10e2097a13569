import { readFileSync } from 'node:fs';
import { durationMs } from '#machinery';
import { isIpv4, parseBlock } from '#network';

/** An address to listen on or connect to. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

/** The types of the values of each kind of setting. */
export interface Kinds {
  string: string;
  /** Comma separated, without empty entries. */
  list: readonly string[];
  /** Of an HTTP server. */
  url: string;
  /** Comma separated. */
  urls: readonly string[];
  integer: number;
  count: number | 'auto';
  /** `host:port` or `[::1]:port`. Port 0 stands for any free port. */
  address: Address;
  addresses: readonly Address[];
  /** IPv4. */
  ip: string;
  cidr: string;
  /** Addresses and CIDRs of both families, as CIDRs. */
  networks: readonly string[];
  /** An IPv4 network, or an IPv4 and an IPv6 network, comma separated. */
  cidrs: readonly [ipv4: string, ...ipv6: string[]];
  /** `30000-32767`, both included. */
  range: readonly [number, number];
  /** `250ms`, `15s`, `5m`, `1h`: milliseconds. */
  duration: number;
  bool: boolean;
  /** The contents of the file whose path is in the variable. */
  file: string;
  /** The path of a file that the component opens itself. */
  path: string;
  /** One of the setting's choices. */
  choice: string;
}

type Parser<T> = (
  text: string,
  setting: { readonly choices?: readonly string[]; readonly bounds?: readonly [number, number] },
) => T;

/** Parsers throw an `Error` whose message completes the sentence `X is "…", but …`. */
export const parsers: { readonly [K in keyof Kinds]: Parser<Kinds[K]> } = {
  string: (text) => text,
  list: splitList,
  url: (text) =>
    /^https?:/i.test(text) && URL.canParse(text) ? text : refuse('it must be a URL like http://host:port'),
  urls: (text) =>
    splitList(text).map((entry) =>
      URL.canParse(entry) ? entry : refuse(`${entry} is not a URL like nats://host:port`),
    ),
  path: (text) => text,
  integer: (text, { bounds }) => {
    const value = /^\d{1,15}$/.test(text) ? Number(text) : NaN;
    const [min, max] = bounds ?? [0, Infinity];
    if (value >= min && value <= max) return value;
    return refuse(bounds === undefined ? 'it must be a number' : `it must be a whole number from ${min} to ${max}`);
  },
  count: (text, setting) => (text === 'auto' ? text : parsers.integer(text, setting)),
  address: parseAddress,
  addresses: (text) => splitList(text).map(parseAddress),
  ip: (text) => (isIpv4(text) ? text : refuse('it must be an IPv4 address like 10.0.0.1')),
  networks: (text) =>
    splitList(text).map((one) => {
      const cidr = one.includes('/') ? one : `${one}/${isIpv4(one) ? 32 : 128}`;
      return parseBlock(cidr) ? cidr : refuse(`${one} is neither an IP address nor a network like 10.0.0.0/24`);
    }),
  cidr: (text) => {
    const [address = '', prefix = '', ...rest] = text.split('/');
    const isNetwork = isIpv4(address) && /^\d{1,2}$/.test(prefix) && Number(prefix) <= 32 && rest.length === 0;
    return isNetwork ? text : refuse('it must be an IPv4 network like 10.128.0.0/16');
  },
  cidrs: (text, setting) => {
    const [ipv4 = '', ipv6, ...rest] = text.split(',').map((entry) => entry.trim());
    if (ipv6 === undefined) return [parsers.cidr(ipv4, setting)];
    return parseBlock(ipv6)?.family === 'IPv6' && rest.length === 0
      ? [parsers.cidr(ipv4, setting), ipv6]
      : refuse('it must be an IPv4 network, or one of each family like 10.96.0.0/16,fd00:10:96::/112');
  },
  range: (text) => {
    const [, first = '', last = ''] = /^(\d{1,5})-(\d{1,5})$/.exec(text) ?? [];
    const [low, high] = [Number(first), Number(last)];
    if (first === '' || low < 1 || high > 65_535 || low > high) return refuse('it must be two ports like 30000-32767');
    return [low, high];
  },
  duration: (text) => durationMs(text) ?? refuse('it must be a duration like 500ms, 15s or 5m'),
  bool: (text) => {
    if (/^(true|1|yes|on)$/i.test(text)) return true;
    return /^(false|0|no|off)$/i.test(text) ? false : refuse('it must be true or false');
  },
  file: (text) => {
    try {
      return readFileSync(text, 'utf8');
    } catch (error) {
      return refuse(`that file cannot be read (${(error as NodeJS.ErrnoException).code ?? String(error)})`);
    }
  },
  choice: (text, { choices = [] }) =>
    choices.includes(text) ? text : refuse(`it must be one of ${choices.join(', ')}`),
};

function refuse(cause: string): never {
  throw new Error(cause);
}

function splitList(text: string): readonly string[] {
  const entries = text.split(',').flatMap((entry) => (entry.trim() === '' ? [] : [entry.trim()]));
  return entries.length === 0 ? refuse('it must have at least one entry') : entries;
}

function parseAddress(text: string): Address {
  const [, bracketed, plain, digits] = /^(?:\[([^\]]+)\]|([^:[\]]*)):(\d{1,5})$/.exec(text) ?? [];
  const host = bracketed ?? plain;
  const port = Number(digits);
  if (host === undefined || host === '' || port > 65_535)
    return refuse(`${text} is not an address like 127.0.0.1:6443`);
  return { host, port };
}
