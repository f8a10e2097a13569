import { type PodTemplateSpec } from '#api';
import {
  type DeepReadonly,
  field,
  type FieldError,
  type FieldPath,
  type LabelMatcher,
  type LabelSelector,
  tryLabelSelector,
  validateLabelSelector,
} from '#machinery';
import { validatePodTemplate } from '../pods/pod-validation';
import { podTemplateWarnings } from '../pods/pod-warnings';
import { isUnset, sameValue } from '../validation/checks';

type Template = DeepReadonly<PodTemplateSpec> | undefined;
type Selector = DeepReadonly<LabelSelector> | undefined;

/** Differences between kinds in error texts about selectors and templates. */
export interface TemplateRules {
  /** `empty selector is invalid for …`. */
  readonly owner: string;
  /** `activeDeadlineSeconds in … is not Supported`. */
  readonly kind: string;
  /** True for DaemonSets: no error for a missing selector, which matches nothing. */
  readonly isSelectorOptional?: boolean;
  /** Error text for an invalid selector. */
  readonly unreadable?: string;
}

export function validateSelector(selector: Selector, path: FieldPath, rules: TemplateRules): FieldError[] {
  if (selector === undefined) return rules.isSelectorOptional === true ? [] : [field.required(path)];
  const errors = validateLabelSelector(selector, path);
  if (isUnset(Object.keys(selector.matchLabels ?? {})) && isUnset(selector.matchExpressions)) {
    errors.push(field.invalid(path, selector, `empty selector is invalid for ${rules.owner}`));
  }
  return errors;
}

/** Validates a template of long-running pods that the selector must match. */
export function validateSelectedTemplate(
  selector: Selector,
  template: Template,
  path: FieldPath,
  rules: TemplateRules,
): FieldError[] {
  const matcher = tryLabelSelector(selector);
  if (matcher === undefined) {
    // The selector's own errors are enough for a DaemonSet.
    if (rules.isSelectorOptional === true) return [];
    return [field.invalid(path.child('selector'), selector, rules.unreadable ?? 'invalid label selector')];
  }
  const place = path.child('template');
  return [
    ...validateMatch(matcher, selector === undefined, template, place),
    ...validatePodTemplate(template, place),
    ...validateLongRunning(template, place, rules.kind),
  ];
}

export function validateLongRunning(template: Template, place: FieldPath, kind: string): FieldError[] {
  const { restartPolicy = '', activeDeadlineSeconds } = template?.spec ?? {};
  const errors: FieldError[] = [];
  // Unknown values have already been reported.
  if (restartPolicy !== 'Always' && template?.spec !== undefined) {
    errors.push(field.notSupported(place.child('spec', 'restartPolicy'), restartPolicy, ['Always']));
  }
  if (activeDeadlineSeconds !== undefined) {
    const text = `activeDeadlineSeconds in ${kind} is not Supported`;
    errors.push(field.forbidden(place.child('spec', 'activeDeadlineSeconds'), text));
  }
  return errors;
}

export function validateMatch(
  matcher: LabelMatcher,
  selectsNothing: boolean,
  template: Template,
  place: FieldPath,
): FieldError[] {
  const labels = template?.metadata?.labels;
  if (!selectsNothing && matcher.matches(labels ?? {})) return [];
  return [field.invalid(place.child('metadata', 'labels'), labels, '`selector` does not match template `labels`')];
}

/** Warnings about a template, if it has changed. */
export function newTemplateWarnings(template: Template, old: Template, path: FieldPath): string[] {
  return sameValue(template, old) ? [] : podTemplateWarnings(template, path);
}
