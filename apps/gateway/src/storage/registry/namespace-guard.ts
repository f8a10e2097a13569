import { type Namespace, resources } from '#api';
import { ApiError, type DeepReadonly, forbidden, notFound } from '#machinery';
import { type Compare } from '#store';
import { objectKey, resourceKeyPrefix } from '../../core/cache/keys';
import { type ObjectStorage, type TransactionPart } from '../object-storage';
import { type AdmissionRequest } from './admission-request';

const { group, plural } = resources.namespaces;
const prefix = resourceKeyPrefix(group, plural);

/** Namespaces that cannot be deleted. */
export const systemNamespaces: ReadonlySet<string> = new Set(['default', 'kube-system', 'kube-public']);

/**
 * After this many conflicts with updates of the Namespace, the transaction only checks that it still exists. Otherwise a
 * client that updates the Namespace in a loop could make every create in it fail.
 */
const maximumChanges = 10;

/**
 * Keeps a new object from outliving its namespace. The namespace controller starts at once, and would miss an object
 * that was admitted before the deletion and stored after it. So the object's transaction compares the namespace's
 * revision. Upstream's controller waits 5 s instead. One guard serves all attempts of one write.
 */
export class NamespaceGuard {
  private revision: number | undefined;
  private changes = 0;

  constructor(private readonly storage: Pick<ObjectStorage, 'cached' | 'read'>) {}

  /** @throws NotFound or Forbidden if the namespace accepts no new objects */
  async condition(request: AdmissionRequest): Promise<TransactionPart | undefined> {
    const { operation, resource, namespace } = request;
    if (operation !== 'CREATE' || !resource.definition.namespaced || systemNamespaces.has(namespace)) return undefined;
    const key = objectKey(prefix, '', namespace);
    // On a retry, read the Namespace from the store: the cached revision may be stale.
    const isRetry = this.revision !== undefined;
    const found = (isRetry ? undefined : this.storage.cached(key)) ?? (await this.storage.read(key));
    checkNamespace(request, found?.object);
    if (isRetry && found?.revision !== this.revision) this.changes++;
    this.revision = found?.revision ?? 0;
    const compare: Compare =
      this.changes < maximumChanges
        ? { key, target: 'mod', result: 'equal', operand: this.revision }
        : { key, target: 'version', result: 'greater', operand: 0 };
    return { compare: [compare], success: [] };
  }
}

/** @throws NotFound or Forbidden if the namespace of a new object is missing or terminating */
export function checkNamespace(request: AdmissionRequest, found: DeepReadonly<Namespace> | undefined): void {
  if (found === undefined) throw notFound({ group, resource: plural }, request.namespace);
  if (found.metadata?.deletionTimestamp !== undefined || found.status?.phase === 'Terminating') {
    throw terminating(request);
  }
}

function terminating({ resource, namespace, object, name }: AdmissionRequest): ApiError {
  const shown = name === '' ? (object?.metadata?.generateName ?? '') : name;
  const { status } = forbidden(
    resource.groupResource,
    shown,
    `unable to create new content in namespace ${namespace} because it is being terminated`,
  );
  return new ApiError({
    ...status,
    details: {
      ...status.details,
      causes: [
        {
          reason: 'NamespaceTerminating',
          message: `namespace ${namespace} is being terminated`,
          field: 'metadata.namespace',
        },
      ],
    },
  });
}
