import { isSameNodeState, type Resource, resources, toPeerNode } from '#api';
import { type Informer } from '#controller';
import { type DeepReadonly, keyOf, type KubernetesObject } from '#machinery';
import { fieldFilter } from '../../../../libs/controller/src/object-filter';
import { type Kernel, runningProcess } from '../world/kernel';
import { type Ledger, listDifferences } from './ledger';

type Objects = readonly DeepReadonly<KubernetesObject>[];

/** Objects in caches are frozen, so one comparison of their contents is enough. */
const verified = new WeakSet<object>();

/** How objects differ from the stored ones. @param isPartial whether they have only some fields */
export function findDifference(actual: Objects, stored: Objects, isPartial = false): string | undefined {
  const missing = new Map(stored.map((object) => [keyOf(object), object]));
  for (const object of actual) {
    const key = keyOf(object);
    const expected = missing.get(key);
    const [version, storedVersion] = [object, expected].map((one) => one?.metadata?.resourceVersion);
    if (version !== storedVersion)
      return `has version ${version} of ${key}, and the store has ${storedVersion ?? 'none'}`;
    missing.delete(key);
    if (isPartial || verified.has(object)) continue;
    const fields = listDifferences(expected, object).filter((field) => !/^\.(kind|apiVersion)=/.test(field));
    if (fields.length > 0) return `has other contents for ${key}: ${fields.join(' ')}`;
    verified.add(object);
  }
  return missing.size === 0 ? undefined : `lacks ${[...missing.keys()].join(', ')}`;
}

/** An agent may keep an old version of a Node, if all that it uses of the stored version is the same. */
function catchUp(node: Objects[number], stored: Objects, isPeer: boolean): Objects[number] {
  const current = stored.find((other) => keyOf(other) === keyOf(node));
  return current && isSameNodeState(node, isPeer ? toPeerNode(current) : current) ? current : node;
}

interface Cache {
  readonly name: string;
  readonly accepts: (object: Objects[number]) => boolean;
  readonly isPartial: boolean;
  readonly mayLag: boolean;
}

/** The informers of all live processes. */
export class InformerCaches {
  private readonly caches = new Map<Informer<KubernetesObject>, Cache>();
  private readonly checkedAt = new WeakMap<Informer<KubernetesObject>, number>();

  constructor(
    private readonly kernel: Kernel,
    private readonly ledger: Ledger,
  ) {}

  get resources(): Set<Resource<KubernetesObject>> {
    return new Set([...this.caches.keys()].map(({ resource }) => resource));
  }

  add(informer: Informer<KubernetesObject>, fieldSelector: string, isPartial: boolean): void {
    const process = runningProcess();
    const name = `an informer for ${informer.resource.plural} in ${process.name}`;
    const accepts = fieldSelector === '' ? () => true : fieldFilter(fieldSelector);
    this.caches.set(informer, {
      name,
      accepts,
      mayLag: informer.resource === resources.nodes && process.name.endsWith('/agent'),
      isPartial: isPartial || informer.resource === resources.secrets,
    });
    process.cleanUps.add(() => this.remove(informer));
  }

  remove(informer: Informer<KubernetesObject>): void {
    this.caches.delete(informer);
  }

  /** At any time, a cache has exactly what the store had at the revision that the cache claims. */
  check(leastRevision = 0): void {
    for (const [informer, { name, accepts, isPartial, mayLag }] of this.caches) {
      const revision = informer.revision();
      if (leastRevision === 0 && this.isUnchanged(informer)) continue;
      const stored = this.ledger.list(informer.resource, revision).filter(accepts);
      const problem =
        revision < leastRevision
          ? `has not reached revision ${leastRevision}`
          : findDifference(
              informer.lister.list().map((object) => (mayLag ? catchUp(object, stored, isPartial) : object)),
              stored,
              isPartial,
            );
      if (problem !== undefined) this.kernel.fail('caches-agree', `at revision ${revision}, ${name} ${problem}`);
      this.checkedAt.set(informer, revision);
    }
  }

  private isUnchanged(informer: Informer<KubernetesObject>): boolean {
    return (this.checkedAt.get(informer) ?? -1) >= this.ledger.findLastChange(informer.resource);
  }
}
