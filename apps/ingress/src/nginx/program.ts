import { findProgram, pathDirectories, tryProgram } from '#host';

export interface NginxProgram {
  readonly version: string;
  /** Whether it serves HTTP/1.1 and HTTP/2 on the same port without TLS. */
  readonly hasHttp2Directive: boolean;
}

export const command = 'nginx';
/** Debian installs nginx in /usr/sbin, which is only in the PATH of root. */
const directories = [...pathDirectories(), '/usr/local/sbin', '/usr/sbin'];
export const searchPath = directories.join(':');

/** @throws Error that says why the installed nginx cannot be used */
export async function findNginx(): Promise<NginxProgram> {
  if (findProgram(command, directories) === undefined) throw new Error('nginx is not installed');
  const { code, stderr } = await tryProgram(command, ['-V'], { env: { PATH: searchPath }, limitMs: 10_000 });
  if (code !== 0) throw new Error(`nginx -V failed: ${stderr.trim()}`);
  return readBuild(stderr);
}

/** @param text what `nginx -V` prints. @throws Error if this build cannot be used */
export function readBuild(text: string): NginxProgram {
  const [, version = '', ...digits] = /nginx\/((\d+)\.(\d+)\.(\d+))/.exec(text) ?? [];
  const [major = 0, minor = 0, patch = 0] = digits.map(Number);
  const isSince = (...other: readonly [number, number, number]): boolean =>
    major * 1e6 + minor * 1e3 + patch >= other[0] * 1e6 + other[1] * 1e3 + other[2];
  if (!isSince(1, 22, 0)) throw new Error(`nginx ${version || 'of an unknown version'} is older than 1.22`);
  const missing = ['http_ssl_module', 'http_v2_module'].filter((name) => !text.includes(`--with-${name}`));
  const removed = ['rewrite', 'proxy', 'grpc', 'map', 'upstream_keepalive'].map((name) => `http_${name}_module`);
  missing.push(...removed.filter((name) => text.includes(`--without-${name}`)));
  if (missing.length > 0) throw new Error(`nginx ${version} has been built without ${missing.join(', ')}`);
  return { version, hasHttp2Directive: isSince(1, 25, 1) };
}
