import { type DeepReadonly, encodeJson, type KubernetesObject, type Steps } from '#machinery';
import { runPaced } from '../pacing';

/** Interrupts a computation that needs an object in another version, which only a webhook can convert. */
class ConversionNeeded extends Error {
  constructor(
    readonly key: string,
    readonly convert: () => Promise<KubernetesObject>,
  ) {
    super('an object must be converted by a webhook');
  }
}

/** The objects that webhooks have converted for a computation. */
export class ConvertedObjects {
  private readonly known = new Map<string, KubernetesObject>();

  /**
   * Runs a computation without side effects that compares versions of an object, such as the update of
   * field managers. It is repeated after each conversion that it turns out to need.
   * @throws ApiError if a webhook fails
   */
  static async compute<T>(run: (objects: ConvertedObjects) => Steps<T>): Promise<T> {
    const objects = new ConvertedObjects();
    for (;;) {
      try {
        return await runPaced(run(objects));
      } catch (error) {
        if (!(error instanceof ConversionNeeded)) throw error;
        objects.known.set(error.key, await error.convert());
      }
    }
  }

  /** The object in another version. Interrupts the computation if it is not known yet. */
  get(
    object: DeepReadonly<KubernetesObject>,
    apiVersion: string,
    convert: () => Promise<KubernetesObject>,
  ): KubernetesObject {
    const key = `${apiVersion} ${encodeJson(object)}`;
    const found = this.known.get(key);
    if (found === undefined) throw new ConversionNeeded(key, convert);
    return found;
  }
}
