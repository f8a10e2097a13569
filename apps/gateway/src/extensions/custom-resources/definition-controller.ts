import { type CustomResourceDefinition, customResources, resources, storedVersion } from '#api';
import { cleanupFinalizer } from '#kinds';
import { type DeepReadonly, hasFinalizer, hasReason, withoutFinalizer } from '#machinery';
import { ResourceController } from '../../core/resources/resource-controller';
import { acceptNames, hasItsNames, withVerdict } from './definition-status';

type Definition = DeepReadonly<CustomResourceDefinition>;

/** Objects that are deleted at the same time. */
const deletions = 20;

/** Accepts the names of CustomResourceDefinitions, and deletes all custom resources before their definition. */
export class DefinitionController extends ResourceController<CustomResourceDefinition> {
  protected readonly resource = resources.customResourceDefinitions;

  /** A definition that changes or disappears may free names that others wait for. */
  protected override dependents(): readonly string[] {
    return this.all()
      .filter((definition) => !hasItsNames(definition))
      .map(({ metadata }) => metadata?.name ?? '');
  }

  protected async reconcile(definition: Definition): Promise<boolean> {
    if (definition.metadata?.deletionTimestamp !== undefined) return this.finalize(definition);
    const next = acceptNames(definition, this.all(), this.clock.now());
    if (next !== definition) await this.client.update(this.resource, next, { subresource: 'status' });
    return true;
  }

  private async finalize(definition: Definition): Promise<boolean> {
    const { table, client, clock } = this;
    if (!hasFinalizer(definition, cleanupFinalizer)) return true;
    const progress = withVerdict(
      definition,
      {
        type: 'Terminating',
        status: 'True',
        reason: 'InstanceDeletionInProgress',
        message: 'CustomResource deletion is in progress',
      },
      clock.now(),
    );
    if (progress !== definition) {
      await client.update(resources.customResourceDefinitions, progress, { subresource: 'status' });
      // The next state of the definition is in the queue when the cache has it. Then no new objects can be created.
      return false;
    }
    const versions = customResources(definition);
    // Objects in their stored version need no conversion webhook, which may be gone already.
    const resource = versions.find(({ version }) => version === storedVersion(definition).name) ?? versions[0];
    const served = resource === undefined ? undefined : table.find(resource.group, resource.version, resource.plural);
    if (resource !== undefined && served !== undefined && served.cache.size > 0) {
      const objects = [...served.cache.range(served.cache.prefix)].filter(
        ({ object }) => object.metadata?.deletionTimestamp === undefined,
      );
      for (let index = 0; index < objects.length; index += deletions) {
        await Promise.all(
          objects.slice(index, index + deletions).map(async ({ object }) => {
            const { name = '', namespace = '' } = object.metadata ?? {};
            await client.delete(resource, { name, namespace }).catch((error: unknown) => {
              if (!hasReason(error, 'NotFound')) throw error;
            });
          }),
        );
      }
      return false;
    }
    await client.update(resources.customResourceDefinitions, withoutFinalizer(definition, cleanupFinalizer));
    return true;
  }
}
