import { readdir, readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { ignoreCodes } from '#host';
import { type OutsideNetwork, type ServerTrust } from '#http';

/** The network between a node and its registries. */
export interface RegistryNetwork extends OutsideNetwork {
  /** Directories in the layout of Docker's `certs.d`. */
  readonly certDirectories?: readonly string[];
}

/** Only root may read some of the directories. */
const unusable = ignoreCodes('ENOENT', 'ENOTDIR', 'EACCES');

/** The `certs.d` directories of Docker and Podman, for the user and for the system. */
export function standardCertDirectories(env: NodeJS.ProcessEnv): string[] {
  const home = env['HOME'] || homedir();
  const config = env['XDG_CONFIG_HOME'] || join(home, '.config');
  const parents = [join(home, '.docker'), join(config, 'docker'), join(config, 'containers')];
  return [...parents, '/etc/docker', '/etc/containers'].map((parent) => join(parent, 'certs.d'));
}

type HostCertificates = Pick<ServerTrust, 'extraCas' | 'client'>;

/** Reads `<directory>/<host>/`: `*.crt` are CAs, and the first `*.cert` with its `*.key` is a client certificate. */
export async function hostCertificates(host: string, certDirectories: readonly string[]): Promise<HostCertificates> {
  const cas: string[] = [];
  let client: HostCertificates['client'];
  for (const directory of certDirectories.map((parent) => join(parent, host))) {
    const read = (name: string): Promise<string> => readFile(join(directory, name), 'utf8');
    for (const name of ((await readdir(directory).catch(unusable)) ?? []).sort()) {
      if (name.endsWith('.crt')) cas.push(await read(name));
      if (name.endsWith('.cert')) client ??= { cert: await read(name), key: await read(name.replace(/cert$/, 'key')) };
    }
  }
  return { extraCas: cas, client };
}
