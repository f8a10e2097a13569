import { type CertificateRequests, type ClusterPki, type ClusterState, podPrefixFor } from '#cluster';
import { createCa, createSigningKey, frontProxyCa, issueCertificate, KeyPairHolder, type RenewedKeyPair } from '#pki';
import { createMemoryStore, type KeyValueStore } from '#store';

/** Creating keys is the slowest part of a start, so all clusters of the process share them. The keys are never stored. */
const keys = new Map<string, Promise<ClusterPki>>();

/**
 * The state of a cluster that exists only in memory.
 * @param onStore called with the store before any component uses it
 * @param onServing called when the API is ready
 */
export function stateInMemory(
  onStore: (store: KeyValueStore) => void,
  onServing: (pki: ClusterPki) => void,
): ClusterState {
  return {
    // Simulated pods do not use this directory.
    root: '/nonexistent',
    identity: (nodes, { clusterCidr, serviceCidr }) =>
      Promise.resolve({ name: 'test', plan: 0, podPrefix: podPrefixFor(nodes), clusterCidr, serviceCidr }),
    pki: (requests) => {
      const names = JSON.stringify(requests);
      const known = keys.get(names) ?? makeKeys(requests);
      keys.set(names, known);
      return known;
    },
    openStore: (options) => {
      const store = createMemoryStore(options);
      onStore(store);
      return Promise.resolve({ store, close: () => store.close() });
    },
    announce: (pki) => Promise.resolve(onServing(pki)),
  };
}

async function makeKeys(requests: CertificateRequests): Promise<ClusterPki> {
  // TLS compares certificates with real time.
  const now = Date.now();
  const [ca, frontProxy] = await Promise.all([createCa('kubernetes', now), createCa(frontProxyCa, now)]);
  const names = Object.keys(requests) as (keyof typeof requests)[];
  const pairs = await Promise.all(
    names.map(async (name): Promise<[string, RenewedKeyPair]> => {
      const signer = requests[name].ca === frontProxyCa ? frontProxy : ca;
      return [name, new KeyPairHolder(await issueCertificate(signer, requests[name], now)).pair];
    }),
  );
  return {
    ca,
    otherCas: { [frontProxyCa]: frontProxy },
    serviceAccountKeyPem: createSigningKey(),
    certificates: Object.fromEntries(pairs) as ClusterPki['certificates'],
    stop: () => Promise.resolve(),
  };
}
