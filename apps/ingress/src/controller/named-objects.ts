import { type Resource } from '#api';
import { type ObjectClient } from '#client';
import { ApiError, type DeepReadonly, ignoring, isDns1123Subdomain, type KubernetesObject, parseKey } from '#machinery';

/**
 * The objects of a kind that rules refer to, such as Secrets. Each is read by name, so that this process never gets any other one. Reads them
 * again to notice changes, since a watch would deliver all.
 */
export class NamedObjects<T extends KubernetesObject> {
  private readonly objects = new Map<string, DeepReadonly<T> | undefined>();

  /** @param onChange called by `refresh` for each object that has changed, also if it fails later */
  constructor(
    private readonly client: ObjectClient,
    private readonly resource: Resource<T>,
    private readonly onChange: () => void,
  ) {}

  get(namespace: string, name: string): DeepReadonly<T> | undefined {
    return this.objects.get(`${namespace}/${name}`);
  }

  /**
   * Reads those that are not known yet, and forgets all others. Keys are `namespace/name`.
   * An object that the API refuses or cannot decode counts as missing, and `refresh` reports it.
   */
  async follow(wanted: ReadonlySet<string>): Promise<void> {
    for (const key of this.objects.keys()) if (!wanted.has(key)) this.objects.delete(key);
    for (const key of wanted) {
      if (!this.objects.has(key) && (await this.read(key).catch(keepObjectError))) this.objects.set(key, undefined);
    }
  }

  /** Reads some or all again. Keys that are not followed are skipped. */
  async refresh(keys = [...this.objects.keys()]): Promise<void> {
    let failure: Error | undefined;
    for (const key of keys) {
      const before = this.objects.get(key);
      if (this.objects.has(key)) failure = (await this.read(key).catch(keepObjectError)) ?? failure;
      if (this.objects.get(key) !== before) this.onChange();
    }
    if (failure) throw failure;
  }

  /** Keeps the known object if it has not changed, so that others can cache what they compute from it. */
  private async read(key: string): Promise<undefined> {
    const known = this.objects.get(key);
    const { namespace, name } = parseKey(key);
    // The Gateway API allows any text as a name. With a slash the request would be for a subresource, and be forbidden.
    if (isDns1123Subdomain(name).length > 0) return void this.objects.set(key, undefined);
    const found = await ignoring(this.client.get(this.resource, { namespace, name }), 'NotFound');
    const isSame = found && known && known.metadata?.resourceVersion === found.metadata?.resourceVersion;
    this.objects.set(key, isSame ? known : found);
  }
}

/** Returns an error that may concern only one object. Throws the errors of an unavailable API. */
function keepObjectError(error: unknown): ApiError {
  if (error instanceof ApiError && [403, 500].includes(error.code)) return error;
  throw error;
}
