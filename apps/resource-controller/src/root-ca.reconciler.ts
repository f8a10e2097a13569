import { type ConfigMap, type Namespace, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  deepEqualSemantic,
  InjectClient,
  InjectConfig,
  InjectLister,
  InjectWatches,
  isNamespaceTerminating,
  type Lister,
  Reconciler,
  type Watches,
} from '#controller';
import { type Stored, hasReason } from '#machinery';
import { type ResourceControllerConfig } from './config';

const NAME = 'kube-root-ca.crt';
const DESCRIPTION_KEY = 'kubernetes.io/description';
/** Upstream's text, which `kubectl describe` shows. */
const DESCRIPTION =
  'Contains a CA bundle that can be used to verify the kube-apiserver when using internal endpoints such as the internal service IP or kubernetes.default.svc. No other usage is guaranteed across distributions of Kubernetes clusters.';

/** Publishes the cluster's CA in every namespace, so that pods can verify the API server (KEP-1205). */
@Reconciler({
  for: resources.namespaces,
  only: ({ status }) => status?.phase === 'Active',
  name: 'root-ca-certificate-publisher',
})
export class RootCaReconciler implements Reconciler<Namespace> {
  constructor(
    @InjectClient('root-ca-cert-publisher') private readonly client: ObjectClient,
    @InjectConfig() private readonly config: ResourceControllerConfig,
    @InjectLister(resources.configMaps) private readonly configMaps: Lister<ConfigMap>,
    @InjectWatches() watches: Watches,
  ) {
    watches.mapped(resources.configMaps, ({ metadata }) => (metadata.name === NAME ? [metadata.namespace ?? ''] : []));
  }

  async reconcile({ metadata: { name: namespace } }: Stored<Namespace>): Promise<void> {
    const data = { 'ca.crt': this.config.rootCa };
    const current = this.configMaps.get(namespace, NAME);
    if (current === undefined) {
      const metadata = { namespace, name: NAME, annotations: { [DESCRIPTION_KEY]: DESCRIPTION } };
      try {
        await this.client.create(resources.configMaps, { apiVersion: 'v1', kind: 'ConfigMap', metadata, data });
      } catch (error) {
        if (!hasReason(error, 'AlreadyExists') && !isNamespaceTerminating(error)) throw error;
      }
      return;
    }
    const annotations = current.metadata.annotations;
    if (deepEqualSemantic(current.data, data) && annotations?.[DESCRIPTION_KEY] === DESCRIPTION) return;
    const metadata = { ...current.metadata, annotations: { ...annotations, [DESCRIPTION_KEY]: DESCRIPTION } };
    await this.client.update(resources.configMaps, { ...current, metadata, data });
  }
}
