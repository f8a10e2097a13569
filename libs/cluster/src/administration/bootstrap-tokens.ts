import { type ConfigMap, resources, type Secret } from '#api';
import { type ObjectClient } from '#client';
import { type DeepReadonly, formatTime, hasReason, ignoring, systemClock, UserError } from '#machinery';
import { type BootstrapToken, bootstrapTokens, readClusterInfo } from '#pki';

const { namespace, secretPrefix, secretType, keys, clusterInfo } = bootstrapTokens;
const extraGroup = 'system:bootstrappers:kubeadm:default-node-token';

export interface ListedToken {
  readonly token: string;
  /** Null if it never expires. */
  readonly expires: string | null;
  readonly usages: readonly string[];
  readonly description: string;
  readonly groups: readonly string[];
}

/** The Secrets in `kube-system` with which nodes join, as kubeadm keeps them. */
export class BootstrapTokens {
  constructor(private readonly client: ObjectClient) {}

  /** The URL and the CA that a joining node will find in the ConfigMap `cluster-info`. */
  async readClusterInfo(): Promise<{ readonly server: string; readonly caPem: string }> {
    const found: DeepReadonly<ConfigMap> = await this.client.get(resources.configMaps, clusterInfo);
    const info = readClusterInfo(found.data?.[clusterInfo.kubeconfigKey] ?? '');
    if (info === undefined) throw new UserError('the ConfigMap kube-public/cluster-info has no valid kubeconfig');
    return info;
  }

  /** @param ttlMs 0: the token never expires */
  async create(token: BootstrapToken, ttlMs: number, description: string | undefined): Promise<void> {
    const secret = tokenSecret(token, ttlMs, description, systemClock.now());
    const created = await ignoring(this.client.create(resources.secrets, secret), 'AlreadyExists');
    if (created === undefined) throw new UserError(`there is a token ${token.id} already`);
  }

  async list(): Promise<ListedToken[]> {
    const { items } = await this.client.list(resources.secrets, { namespace, fieldSelector: `type=${secretType}` });
    return items.map(tokenOf);
  }

  /** Nodes that joined with the token keep working. */
  async delete(id: string): Promise<void> {
    try {
      await this.client.delete(resources.secrets, { namespace, name: `${secretPrefix}${id}` });
    } catch (error) {
      if (hasReason(error, 'NotFound')) throw new UserError(`there is no token ${id}`);
      throw error;
    }
  }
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
