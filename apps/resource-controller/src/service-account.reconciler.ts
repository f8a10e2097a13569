import { type ServiceAccount, type Namespace, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  InjectClient,
  InjectLister,
  InjectWatches,
  isNamespaceTerminating,
  type Lister,
  Reconciler,
  type Watches,
} from '#controller';
import { type Stored, hasReason } from '#machinery';

const DEFAULT = 'default';

/** Creates the ServiceAccount `default` in every active namespace. */
@Reconciler({ for: resources.namespaces, only: ({ status }) => status?.phase === 'Active', name: 'serviceaccount' })
export class ServiceAccountReconciler implements Reconciler<Namespace> {
  constructor(
    @InjectClient('service-account-controller') private readonly client: ObjectClient,
    @InjectLister(resources.serviceAccounts) private readonly serviceAccounts: Lister<ServiceAccount>,
    @InjectWatches() watches: Watches,
  ) {
    watches.mapped(resources.serviceAccounts, ({ metadata }) =>
      metadata.name === DEFAULT ? [metadata.namespace ?? ''] : [],
    );
  }

  async reconcile({ metadata: { name: namespace } }: Stored<Namespace>): Promise<void> {
    if (this.serviceAccounts.get(namespace, DEFAULT) !== undefined) return;
    try {
      const account: ServiceAccount = {
        apiVersion: 'v1',
        kind: 'ServiceAccount',
        metadata: { namespace, name: DEFAULT },
      };
      await this.client.create(resources.serviceAccounts, account);
    } catch (error) {
      // The account already exists, or the namespace is terminating.
      if (!hasReason(error, 'AlreadyExists') && !isNamespaceTerminating(error)) throw error;
    }
  }
}
