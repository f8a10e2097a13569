import { type ConfigMap, resources } from '#api';
import { type DeepReadonly } from '#machinery';
import { type Bootstrap } from './bootstrap';

const day = /^\d{4}-\d\d-\d\d$/;

/** Notes since when the API server records the use of tokens in Secrets. Tools that remove unused ones read it (KEP-2799). */
export async function ensureLegacyTokenTracking(bootstrap: Bootstrap, nowMs: number): Promise<void> {
  const data = { since: new Date(nowMs).toISOString().slice(0, 10) };
  const metadata = { namespace: 'kube-system', name: 'kube-apiserver-legacy-service-account-token-tracking' };
  const wanted: ConfigMap = { metadata, data };
  await bootstrap.ensureAll(resources.configMaps, [wanted], (existing: DeepReadonly<ConfigMap>) =>
    day.test(existing.data?.['since'] ?? '') ? undefined : { ...(structuredClone(existing) as ConfigMap), data },
  );
}
