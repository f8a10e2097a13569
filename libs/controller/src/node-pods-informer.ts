import { type Pod, type Resource } from '#api';
import { type Stored } from '#machinery';
import { type Informer, type InformerHandler, type Lister, type Selection } from './informer';

const index = 'node';

/** The node whose pods a field selector selects. Undefined for all other selectors. */
export function nodeOfSelector(fieldSelector: string): string | undefined {
  return /^spec\.nodeName==?([^,=!]+)$/.exec(fieldSelector)?.[1];
}

/**
 * An informer for the pods of one node that filters an informer for all pods. The nodes of a process share that one, instead of each
 * having its own watch and cache.
 */
export class NodePodsInformer implements Informer<Pod> {
  readonly lister: Lister<Pod>;
  private readonly selection: Selection;

  constructor(
    private readonly all: Informer<Pod>,
    node: string,
  ) {
    this.selection = { index, value: node };
    all.addIndex(index, ({ spec }) => (spec?.nodeName === undefined || spec.nodeName === '' ? [] : [spec.nodeName]));
    const isHere = (pod: Stored<Pod>): boolean => pod.spec?.nodeName === node;
    this.lister = {
      get: (namespace, name) => {
        const pod = all.lister.get(namespace, name);
        return pod !== undefined && isHere(pod) ? pod : undefined;
      },
      list: (namespace) =>
        all.lister
          .byIndex(index, node)
          .filter(({ metadata }) => namespace === undefined || metadata.namespace === namespace),
      byIndex: (name, value) => all.lister.byIndex(name, value).filter(isHere),
    };
  }

  get resource(): Resource<Pod> {
    return this.all.resource;
  }

  hasSynced(): boolean {
    return this.all.hasSynced();
  }

  revision(): number {
    return this.all.revision();
  }

  waitFor(revision: number): Promise<void> {
    return this.all.waitFor(revision);
  }

  addHandler(handler: InformerHandler<Pod>): () => void {
    return this.all.addHandler(handler, this.selection);
  }

  addIndex(name: string, values: (pod: Stored<Pod>) => readonly string[]): void {
    this.all.addIndex(name, values);
  }
}
