import {
  badRequest,
  type DeepReadonly,
  fieldsMatch,
  goQuote,
  type GroupResource,
  type KubernetesObject,
  type LabelMatcher,
  matchEverything,
  methodNotSupported,
  parseFieldSelector,
  parseLabelSelector,
  SelectorError,
} from '#machinery';

/** The parameters of a request that select objects. */
export interface ListQuery {
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
  readonly watch?: string;
}

/** @throws MethodNotAllowed, since what is computed for a request cannot be watched */
export function refuseWatch({ watch = 'false' }: ListQuery, resource: GroupResource): void {
  if (watch !== 'false' && watch !== '0') throw methodNotSupported(resource, 'watch');
}

/** @throws BadRequest for malformed selectors and unknown fields */
export function selects({
  labelSelector = '',
  fieldSelector = '',
}: ListQuery): (object: DeepReadonly<KubernetesObject>) => boolean {
  try {
    const labels = labelMatcher(labelSelector);
    const fields = parseFieldSelector(fieldSelector).filter(({ field }) => field !== '');
    for (const { field } of fields) {
      if (field === 'metadata.name' || field === 'metadata.namespace') continue;
      throw badRequest(`${goQuote(field)} is not a known field selector: only "metadata.name", "metadata.namespace"`);
    }
    return ({ metadata = {} }) =>
      labels.matches(metadata.labels) &&
      fieldsMatch(fields, (field) => (field === 'metadata.name' ? metadata.name : metadata.namespace) ?? '');
  } catch (error) {
    throw error instanceof SelectorError ? badRequest(error.message) : error;
  }
}

/** @throws BadRequest if the selector is malformed */
export function labelMatcher(labelSelector = ''): LabelMatcher {
  try {
    return labelSelector === '' ? matchEverything : parseLabelSelector(labelSelector);
  } catch (error) {
    throw error instanceof SelectorError ? badRequest(error.message) : error;
  }
}
