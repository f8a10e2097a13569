import {
  type DeepReadonly,
  type FieldRequirement,
  type KubernetesObject,
  type LabelMatcher,
  SelectorError,
  badRequest,
  fieldsMatch,
  goQuote,
  matchEverything,
  parseFieldSelector,
  parseLabelSelector,
} from '#machinery';
import { type ServedResource } from '../../core/resources/served-resource';

const noLabels = {};
/** Each requirement is checked for each object of a list, and for each event of a watch. */
const maximumFieldRequirements = 100;
const maximumSelectorLength = 256 * 1024;

/** The objects that a list, watch or deletion selects. */
export interface Selection {
  readonly labels: LabelMatcher;
  readonly fields: readonly FieldRequirement[];
  readonly isEverything: boolean;
  matches(object: DeepReadonly<KubernetesObject>): boolean;
}

/** @throws BadRequest for malformed selectors and unknown fields */
export function parseSelection(
  resource: ServedResource,
  labelSelector: string,
  fieldSelector: string,
  name = '',
): Selection {
  checkLength('labelSelector', labelSelector);
  checkLength('fieldSelector', fieldSelector);
  try {
    const labels = labelSelector === '' ? matchEverything : parseLabelSelector(labelSelector);
    const fields = [
      // `=` alone selects everything.
      ...(fieldSelector === '' ? [] : parseFieldSelector(fieldSelector).filter(({ field }) => field !== '')),
      ...(name === '' ? [] : [{ field: 'metadata.name', negated: false, value: name }]),
    ];
    if (fields.length > maximumFieldRequirements) {
      throw badRequest(`fieldSelector has too many requirements: limit is ${maximumFieldRequirements}`);
    }
    for (const { field } of fields) requireKnown(resource, field);
    const selectsLabels = labelSelector !== '' && labels !== matchEverything;
    return {
      labels,
      fields,
      isEverything: !selectsLabels && fields.length === 0,
      matches: (object) =>
        (!selectsLabels || labels.matches(object.metadata?.labels ?? noLabels)) &&
        (fields.length === 0 || fieldsMatch(fields, (field) => resource.fieldValue(field, object))),
    };
  } catch (error) {
    if (error instanceof SelectorError) throw badRequest(error.message);
    throw error;
  }
}

function checkLength(parameter: string, selector: string): void {
  if (selector.length <= maximumSelectorLength) return;
  throw badRequest(`${parameter} is too long: limit is ${maximumSelectorLength} characters`);
}

function requireKnown(resource: ServedResource, field: string): void {
  if (field === 'metadata.name' || field === 'metadata.namespace') return;
  if (resource.fieldGetter(field) !== undefined) return;
  const { fieldSelectors } = resource.strategy;
  if (fieldSelectors === undefined) {
    throw badRequest(`${goQuote(field)} is not a known field selector: only "metadata.name", "metadata.namespace"`);
  }
  throw badRequest(resource.strategy.unknownFieldMessage?.(field) ?? `field label not supported: ${field}`);
}
