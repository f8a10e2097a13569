import { type Pod } from '#api';
import { type Informer } from '#controller';
import { type DeepReadonly, type LabelMatcher } from '#machinery';
import { labelTerms, requiredTerms } from './label-terms';

type PodView = DeepReadonly<Pod>;

const index = 'label';

/** Finds pods by a selector without looking at all pods of the namespace. Indexes the pods at the first call. */
export class SelectedPods {
  constructor(private readonly pods: Informer<Pod>) {}

  /** In the order of their names, so that messages about one of them do not alternate. */
  list(namespace: string, selector: LabelMatcher): PodView[] {
    const { lister } = this.pods;
    this.pods.addIndex(index, ({ metadata }) =>
      labelTerms(metadata.labels).map((term) => `${metadata.namespace}/${term}`),
    );
    const candidates = requiredTerms(selector).map((term) => lister.byIndex(index, `${namespace}/${term}`));
    const [fewest = lister.list(namespace)] = candidates.sort((a, b) => a.length - b.length);
    return fewest
      .filter(({ metadata }) => selector.matches(metadata.labels))
      .sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
  }
}
