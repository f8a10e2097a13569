import { type CustomResourceDefinition, customResources, resources, storedVersion } from '#api';
import { cleanupFinalizer } from '#kinds';
import { hasFinalizer, ignoring, objectKey, withoutFinalizer } from '#machinery';
import { ResourceController } from '../../core/resources/resource-controller';
import { acceptNames, type Crd, hasItsNames, withVerdict } from './crd-status';

/** Objects that are deleted at the same time. */
const deletions = 20;

/** Accepts the names of CustomResourceDefinitions, and deletes all custom resources before their CRD. */
export class CrdController extends ResourceController<CustomResourceDefinition> {
  protected readonly resource = resources.customResourceDefinitions;

  /** A CRD that changes or disappears may free names that others wait for. */
  protected override dependents(): readonly string[] {
    return this.all()
      .filter((crd) => !hasItsNames(crd))
      .map(({ metadata }) => metadata?.name ?? '');
  }

  protected async reconcile(crd: Crd): Promise<boolean> {
    if (crd.metadata?.deletionTimestamp !== undefined) return this.finalize(crd);
    const next = acceptNames(crd, this.all(), this.clock.now());
    if (next !== crd) await this.client.update(this.resource, next, { subresource: 'status' });
    return true;
  }

  private async finalize(crd: Crd): Promise<boolean> {
    const { table, client, clock } = this;
    if (!hasFinalizer(crd, cleanupFinalizer)) return true;
    const progress = withVerdict(
      crd,
      {
        type: 'Terminating',
        status: 'True',
        reason: 'InstanceDeletionInProgress',
        message: 'CustomResource deletion is in progress',
      },
      clock.now(),
    );
    if (progress !== crd) {
      await client.update(resources.customResourceDefinitions, progress, { subresource: 'status' });
      // The next state of the CRD is in the queue when the cache has it. Then no new objects can be created.
      return false;
    }
    const versions = customResources(crd);
    // Objects in their stored version need no conversion webhook, which may be gone already.
    const resource = versions.find(({ version }) => version === storedVersion(crd).name) ?? versions[0];
    const served = resource === undefined ? undefined : table.find(resource.group, resource.version, resource.plural);
    if (resource !== undefined && served !== undefined && served.cache.size > 0) {
      const objects = [...served.cache.range(served.cache.prefix)].filter(
        ({ object }) => object.metadata?.deletionTimestamp === undefined,
      );
      for (let index = 0; index < objects.length; index += deletions) {
        await Promise.all(
          objects
            .slice(index, index + deletions)
            .map(({ object }) => ignoring(client.delete(resource, objectKey(object)), 'NotFound')),
        );
      }
      return false;
    }
    await client.update(resources.customResourceDefinitions, withoutFinalizer(crd, cleanupFinalizer));
    return true;
  }
}
