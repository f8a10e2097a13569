import { type ConfigMap, resources, type Secret } from '#api';
import { type ObjectClient } from '#client';
import { type AdministratorOptions, asAdministrator, isLocalCluster, isServerDirectory } from '#cluster';
import { type DeepReadonly, formatTime, hasReason, ignoring, UserError } from '#machinery';
import {
  type BootstrapToken,
  bootstrapTokens,
  createBootstrapToken,
  expirationOf,
  formatBootstrapToken,
  parseBootstrapToken,
  publicKeyPin,
  readClusterInfo,
} from '#pki';
import { alignColumns, type OutputOptions, printJson } from '#terminal';

const { namespace, secretPrefix, secretType, keys, clusterInfo } = bootstrapTokens;
const extraGroup = 'system:bootstrappers:kubeadm:default-node-token';

/** Creates a bootstrap token, and prints the command that joins a node with it. */
export async function createToken(
  given: string | undefined,
  options: AdministratorOptions & { readonly ttl: number; readonly description?: string },
): Promise<void> {
  const token = given === undefined ? createBootstrapToken() : parseBootstrapToken(given);
  if (token === undefined) throw new UserError('a token has the form abcdef.0123456789abcdef');
  const isOnServer = isLocalCluster(options) && isServerDirectory(options.dataDir);
  await asAdministrator(options, async (client) => {
    const { server, caPem } = await clusterInfoOf(client);
    const flags = isOnServer
      ? await (await import('../../../server/index.js')).workerFlags(options.dataDir, server)
      : [];
    const secret = tokenSecret(token, options.ttl, options.description, Date.now());
    const created = await ignoring(client.create(resources.secrets, secret), 'AlreadyExists');
    if (created === undefined) throw new UserError(`there is a token ${token.id} already`);
    // Like `kubeadm token create --print-join-command`.
    const command = `nestor node join --server ${server} --token ${formatBootstrapToken(token)} --ca-hash ${publicKeyPin(caPem)}`;
    console.log([command, ...flags].join(' '));
  });
}

function tokenSecret(token: BootstrapToken, ttlMs: number, description: string | undefined, now: number): Secret {
  const data: Record<string, string> = {
    [keys.id]: token.id,
    [keys.secret]: token.secret,
    [keys.authentication]: 'true',
    [keys.signing]: 'true',
    [keys.extraGroups]: extraGroup,
    ...(ttlMs === 0 ? {} : { [keys.expiration]: formatTime(now + ttlMs) }),
    ...(description === undefined ? {} : { [keys.description]: description }),
  };
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace, name: `${secretPrefix}${token.id}` },
    type: secretType,
    data: Object.fromEntries(Object.entries(data).map(([key, text]) => [key, Buffer.from(text).toString('base64')])),
  };
}

async function clusterInfoOf(client: ObjectClient): Promise<{ readonly server: string; readonly caPem: string }> {
  const found: DeepReadonly<ConfigMap> = await client.get(resources.configMaps, clusterInfo);
  const info = readClusterInfo(found.data?.[clusterInfo.kubeconfigKey] ?? '');
  if (info === undefined) throw new UserError('the ConfigMap kube-public/cluster-info has no valid kubeconfig');
  return info;
}

/** Prints the bootstrap tokens, like `kubeadm token list`. */
export async function listTokens(options: AdministratorOptions & OutputOptions): Promise<void> {
  await asAdministrator(options, async (client) => {
    const { items } = await client.list(resources.secrets, { namespace, fieldSelector: `type=${secretType}` });
    const tokens = items.map(tokenOf);
    if (options.output === 'json') return printJson(tokens);
    const rows = tokens.map((token) => rowOf(token, Date.now()));
    console.log(alignColumns([['TOKEN', 'TTL', 'EXPIRES', 'USAGES', 'DESCRIPTION', 'EXTRA GROUPS'], ...rows]));
  });
}

interface ListedToken {
  readonly token: string;
  /** Null if it never expires. */
  readonly expires: string | null;
  readonly usages: readonly string[];
  readonly description: string;
  readonly groups: readonly string[];
}

function tokenOf({ data = {} }: DeepReadonly<Secret>): ListedToken {
  const value = (key: string): string => Buffer.from(data[key] ?? '', 'base64').toString('utf8');
  return {
    token: `${value(keys.id)}.${value(keys.secret)}`,
    expires: value(keys.expiration) || null,
    usages: Object.keys(data)
      .filter((key) => key.startsWith(keys.usagePrefix) && value(key) === 'true')
      .map((key) => key.slice(keys.usagePrefix.length))
      .sort(),
    description: value(keys.description),
    groups: value(keys.extraGroups).split(',').filter(Boolean),
  };
}

function rowOf({ token, expires, usages, description, groups }: ListedToken, now: number): string[] {
  const end = expirationOf(expires ?? '');
  return [
    token,
    end === Infinity ? '<forever>' : end <= now ? '<invalid>' : duration(end - now),
    expires ?? '<never>',
    usages.join(',') || '<none>',
    description || '<none>',
    groups.join(',') || '<none>',
  ];
}

function duration(ms: number): string {
  const minutes = Math.floor(ms / 60_000);
  return minutes >= 60 ? `${Math.floor(minutes / 60)}h` : `${minutes}m`;
}

/** Deletes a bootstrap token. Nodes that joined with it keep working. @param given the token or its ID */
export async function deleteToken(given: string, options: AdministratorOptions): Promise<void> {
  const id = parseBootstrapToken(given)?.id ?? given;
  if (!/^[a-z0-9]{6}$/.test(id)) throw new UserError('give the token, or its ID (the first six characters)');
  await asAdministrator(options, async (client) => {
    try {
      await client.delete(resources.secrets, { namespace, name: `${secretPrefix}${id}` });
    } catch (error) {
      if (hasReason(error, 'NotFound')) throw new UserError(`there is no token ${id}`);
      throw error;
    }
    console.log(`bootstrap token "${id}" deleted`);
  });
}
