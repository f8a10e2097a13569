import { type CustomResourceDefinition, type ResourceDefinition } from '#api';
import { type Conversion, type Schema } from '#kinds';
import { typedSchema } from '#kinds/rules';
import {
  copyJson,
  decodeValue,
  type DeepReadonly,
  getOrCreate,
  type JsonValue,
  type KubernetesObject,
  type StructSchema,
} from '#machinery';
import { type WebhookCaller } from '../proxy/webhook-caller';
import { ConversionWebhook } from './conversion-webhook';
import { applyDefaults } from './defaults';

interface VersionSchema {
  readonly own: Schema | undefined;
  readonly typed: StructSchema;
}

/**
 * Converts the objects of a CRD between its versions. As upstream, an object gets the defaults of the version in which it was
 * stored, and then loses the fields that the other version does not have.
 */
export class VersionConversion {
  private readonly schemas = new Map<string, VersionSchema>();
  private readonly webhook: ConversionWebhook | undefined;

  constructor(
    private readonly crd: DeepReadonly<CustomResourceDefinition>,
    caller: WebhookCaller,
  ) {
    const { strategy, webhook } = crd.spec.conversion ?? {};
    if (strategy === 'Webhook' && webhook !== undefined) this.webhook = new ConversionWebhook(webhook, caller);
  }

  /** The conversion of one version's objects to the stored version and back. */
  to(resource: ResourceDefinition, stored: ResourceDefinition): Conversion<KubernetesObject> {
    const [own, storage] = [resource, stored].map(({ group, version }) => `${group}/${version}`) as [string, string];
    const { webhook } = this;
    return {
      storage: stored,
      normalizes: true,
      toStorage: (object) => (own === storage ? { ...(object as KubernetesObject) } : this.prune(object, storage)),
      fromStorage: (object) => {
        const complete = this.complete(object);
        return complete.apiVersion === own ? complete : this.prune(complete, own);
      },
      ...(webhook && {
        webhook: {
          unpruned: webhook,
          convert: async (objects, apiVersion) => {
            const converted = await webhook.convert(
              objects.map((object) => this.complete(object)),
              apiVersion,
            );
            return converted.map((object) => this.prune(object as KubernetesObject, apiVersion));
          },
        },
      }),
    };
  }

  /** The schema of a version, also of one that is not served. Objects of versions that were removed are not restricted. */
  schemaOf(apiVersion: string): VersionSchema {
    return getOrCreate(this.schemas, apiVersion, () => {
      const { group, names, versions } = this.crd.spec;
      const own = versions.find(({ name }) => `${group}/${name}` === apiVersion)?.schema?.openAPIV3Schema;
      return { own, typed: typedSchema(own, names.kind) };
    });
  }

  /** Sets the defaults of the object's own version, and removes unknown fields. */
  private complete(object: DeepReadonly<KubernetesObject>): KubernetesObject {
    const { own, typed } = this.schemaOf(object.apiVersion ?? '');
    const decode = (): JsonValue => decodeValue(copyJson(object) as unknown as JsonValue, typed).value;
    const value = decode();
    // Defaults that were added to the CRD later must not make a stored object unreadable.
    return (applyDefaults(value, own) ? value : decode()) as unknown as KubernetesObject;
  }

  private prune(object: DeepReadonly<KubernetesObject>, apiVersion: string): KubernetesObject {
    const { value } = decodeValue(copyJson(object) as unknown as JsonValue, this.schemaOf(apiVersion).typed);
    return { ...(value as unknown as KubernetesObject), apiVersion };
  }
}
