import { type ConfigMap, type Secret, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  InjectClient,
  InjectClock,
  type Lister,
  type ReconcileResult,
  InjectLister,
  InjectWatches,
  Reconciler,
  type Watches,
} from '#controller';
import { type Clock, type DeepReadonly, type Stored, ignoring, jsonEquals, objectKey } from '#machinery';
import { bootstrapTokens, signDetached } from '#pki';
import { isTokenSecret, signingToken, tokenExpiration } from './token-secret';

const { namespace, name, kubeconfigKey, signaturePrefix } = bootstrapTokens.clusterInfo;
const key = `${namespace}/${name}`;
/** Timers are limited to 2³¹ ms. */
const longestWaitMs = 86_400_000;

/**
 * Signs `kube-public/cluster-info` with every bootstrap token that is allowed for signing, so that a joining node can verify the cluster's CA
 * with its token (`bootstrapsigner`).
 */
@Reconciler({
  for: resources.configMaps,
  only: ({ metadata }) => metadata.name === name && metadata.namespace === namespace,
  name: 'bootstrap_signer',
  workers: 1,
})
export class BootstrapSignerReconciler implements Reconciler<ConfigMap> {
  constructor(
    @InjectClient('bootstrap-signer') private readonly client: ObjectClient,
    @InjectClock() private readonly clock: Clock,
    @InjectLister(resources.secrets) private readonly secrets: Lister<Secret>,
    @InjectWatches() watches: Watches,
  ) {
    watches.mapped(resources.secrets, (secret) => (isTokenSecret(secret) ? [key] : []));
  }

  async reconcile(info: Stored<ConfigMap>): Promise<ReconcileResult | void> {
    const content = info.data?.[kubeconfigKey];
    if (content === undefined) return;
    const secrets = await this.readTokens();
    const now = this.clock.now();
    const tokens = secrets.map((secret) => signingToken(secret, now)).filter((token) => token !== undefined);
    const signatures = Object.fromEntries(
      tokens.map((token) => [`${signaturePrefix}${token.id}`, signDetached(content, token)]),
    );
    const others = Object.entries(info.data ?? {}).filter(([entry]) => !entry.startsWith(signaturePrefix));
    const data: Record<string, string> = { ...Object.fromEntries(others), ...signatures };
    if (!jsonEquals(data, info.data)) await this.client.update(resources.configMaps, { ...info, data });
    const next = Math.min(...secrets.map(tokenExpiration).filter((time) => time > now));
    return next === Infinity ? undefined : { requeueAfterMs: Math.min(next - now, longestWaitMs) };
  }

  private async readTokens(): Promise<DeepReadonly<Secret>[]> {
    const names = this.secrets.list(bootstrapTokens.namespace).filter(isTokenSecret);
    const read = names.map((secret) => ignoring(this.client.get(resources.secrets, objectKey(secret)), 'NotFound'));
    return (await Promise.all(read)).filter((secret) => secret !== undefined);
  }
}
