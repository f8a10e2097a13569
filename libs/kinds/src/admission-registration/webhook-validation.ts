import {
  type MutatingWebhook,
  type MutatingWebhookConfiguration,
  type RuleWithOperations,
  type ValidatingWebhook,
  type ValidatingWebhookConfiguration,
} from '#api';
import {
  type DeepReadonly,
  field,
  type FieldError,
  FieldPath,
  goQuote,
  isDns1035Label,
  isDns1123Subdomain,
  validateLabelSelector,
} from '#machinery';
import {
  dnsSubdomain,
  each,
  invalids,
  isUnset,
  type List,
  oneOf,
  optionalOneOf,
  unique,
  type Validation,
} from '../validation/checks';
import type * as expressionValidation from './expression-validation';

type Webhook = DeepReadonly<MutatingWebhook | ValidatingWebhook>;

const webhooks = FieldPath.of('webhooks');
const reviewVersions = ['v1', 'v1beta1'];
const operations = ['*', 'CONNECT', 'CREATE', 'DELETE', 'UPDATE'];

export const webhookValidation: Validation<MutatingWebhookConfiguration | ValidatingWebhookConfiguration> = {
  validateCreate: (object) => validateWebhooks(object.webhooks),
  validateUpdate: (object) => validateWebhooks(object.webhooks),
};

function validateWebhooks(list: List<Webhook>): FieldError[] {
  const duplicate = unique();
  return each(list, webhooks, (webhook, path) => [
    ...validateWebhook(webhook, path),
    ...duplicate(webhook.name, path.child('name')),
  ]);
}

function validateWebhook(webhook: Webhook, path: FieldPath): FieldError[] {
  const { name = '', timeoutSeconds, sideEffects } = webhook;
  const errors = validateName(name, path.child('name'));
  errors.push(
    ...each(webhook.rules, path.child('rules'), validateRule),
    ...optionalOneOf(webhook.failurePolicy, ['Fail', 'Ignore'], path.child('failurePolicy')),
    ...optionalOneOf(webhook.matchPolicy, ['Equivalent', 'Exact'], path.child('matchPolicy')),
  );
  if ('reinvocationPolicy' in webhook) {
    const policy = path.child('reinvocationPolicy');
    errors.push(...optionalOneOf(webhook.reinvocationPolicy, ['IfNeeded', 'Never'], policy));
  }
  if (isUnset(sideEffects)) {
    errors.push(field.required(path.child('sideEffects'), 'must specify one of None, NoneOnDryRun'));
  } else errors.push(...oneOf(sideEffects, ['None', 'NoneOnDryRun'], path.child('sideEffects')));
  if (timeoutSeconds !== undefined && (timeoutSeconds < 1 || timeoutSeconds > 30)) {
    const text = 'the timeout value must be between 1 and 30 seconds';
    errors.push(field.invalid(path.child('timeoutSeconds'), timeoutSeconds, text));
  }
  errors.push(
    ...validateLabelSelector(webhook.namespaceSelector, path.child('namespaceSelector')),
    ...validateLabelSelector(webhook.objectSelector, path.child('objectSelector')),
    ...validateWebhookClient(webhook.clientConfig, path.child('clientConfig')),
    ...validateReviewVersions(webhook.admissionReviewVersions, path.child('admissionReviewVersions')),
    ...(isUnset(webhook.matchConditions)
      ? []
      : loadExpressions().validateMatchConditions(webhook.matchConditions, path.child('matchConditions'))),
  );
  return errors;
}

/** Loads the language on demand: most clusters have no policies, and most webhooks no conditions. */
export function loadExpressions(): typeof expressionValidation {
  // eslint-disable-next-line @typescript-eslint/no-require-imports
  return require('./expression-validation') as typeof expressionValidation;
}

/** Webhook names are qualified with a domain, so that they do not collide. */
function validateName(name: string, path: FieldPath): FieldError[] {
  if (name === '') return [field.required(path)];
  const errors = dnsSubdomain(name, path);
  if (errors.length > 0 || name.split('.').length >= 3) return errors;
  return [field.invalid(path, name, 'should be a domain with at least three segments separated by dots')];
}

export function validateReviewVersions(versions: List<string>, path: FieldPath): FieldError[] {
  if (isUnset(versions)) return [field.required(path, `must specify one of ${reviewVersions.join(', ')}`)];
  const seen = new Set<string>();
  const errors = each(versions, path, (version, place) => {
    const duplicate = seen.has(version) ? [field.invalid(place, version, 'duplicate version')] : [];
    seen.add(version);
    return [...duplicate, ...invalids(isDns1035Label(version), place, version)];
  });
  if (reviewVersions.some((version) => seen.has(version))) return errors;
  return [...errors, field.invalid(path, versions, `must include at least one of ${reviewVersions.join(', ')}`)];
}

export function validateWebhookClient({ url, service }: Webhook['clientConfig'], path: FieldPath): FieldError[] {
  if ((url === undefined) === (service === undefined)) {
    return [field.required(path, 'exactly one of url or service is required')];
  }
  if (url !== undefined) return validateUrl(url, path.child('url'));
  const place = path.child('service');
  const errors: FieldError[] = [];
  if (isUnset(service?.name)) errors.push(field.required(place.child('name')));
  if (isUnset(service?.namespace)) errors.push(field.required(place.child('namespace')));
  const { port = 443, path: urlPath } = service ?? {};
  if (port < 1 || port > 65_535) {
    errors.push(field.invalid(place.child('port'), port, 'port is not valid: must be between 1 and 65535, inclusive'));
  }
  return urlPath === undefined ? errors : [...errors, ...validateUrlPath(urlPath, place.child('path'))];
}

/** The segments of the path must be DNS subdomains. */
function validateUrlPath(urlPath: string, path: FieldPath): FieldError[] {
  if (urlPath === '' || urlPath === '/') return [];
  const errors = urlPath.startsWith('/') ? [] : [field.invalid(path, urlPath, "must start with a '/'")];
  urlPath
    .slice(1)
    .replace(/\/$/, '')
    .split('/')
    .forEach((segment, index) => {
      if (segment === '') errors.push(field.invalid(path, urlPath, `segment[${index}] may not be empty`));
      else {
        const messages = isDns1123Subdomain(segment);
        errors.push(...messages.map((text) => field.invalid(path, urlPath, `segment[${index}]: ${text}`)));
      }
    });
  return errors;
}

const FORM = 'desired format: https://host[/path]';

/** The parts of a URL as Go's `url.Parse` finds them, which also accepts relative references. */
const urlParts =
  /^(?:(?<scheme>[a-z][a-z\d+.-]*):)?(?:\/\/(?:(?<user>[^@/?#]*)@)?(?<host>[^/?#]*))?[^?#]*(?:\?(?<search>[^#]*))?(?:#(?<hash>.*))?$/is;

function validateUrl(text: string, path: FieldPath): FieldError[] {
  const { scheme = '', user: username = '', host = '', search = '', hash = '' } = urlParts.exec(text)?.groups ?? {};
  const wrong = /[\s"<>\\^`{|}]/.exec(host)?.[0];
  if (wrong !== undefined) {
    const cause = `parse ${goQuote(text)}: invalid character ${goQuote(wrong)} in host name`;
    return [field.required(path, `url must be a valid URL: ${cause}; ${FORM}`)];
  }
  const errors: FieldError[] = [];
  if (scheme !== 'https') {
    errors.push(field.invalid(path, scheme, `'https' is the only allowed URL scheme; ${FORM}`));
  }
  if (host === '') errors.push(field.invalid(path, host, `host must be specified; ${FORM}`));
  if (username !== '') errors.push(field.invalid(path, username, 'user information is not permitted in the URL'));
  if (hash !== '') errors.push(field.invalid(path, hash, 'fragments are not permitted in the URL'));
  if (search !== '') errors.push(field.invalid(path, search, 'query parameters are not permitted in the URL'));
  return errors;
}

type Rule = DeepReadonly<RuleWithOperations>;

/** Validates a rule that selects the requests for a webhook or policy. */
export function validateRule(rule: Rule, path: FieldPath): FieldError[] {
  const errors: FieldError[] = [];
  if (isUnset(rule.operations)) errors.push(field.required(path.child('operations')));
  else if ((rule.operations?.length ?? 0) > 1 && rule.operations?.includes('*') === true) {
    const text = "if '*' is present, must not specify other operations";
    errors.push(field.invalid(path.child('operations'), rule.operations, text));
  }
  errors.push(
    ...each(rule.operations, path.child('operations'), (operation, place) => oneOf(operation, operations, place)),
  );
  const wildcards = [
    ['apiGroups', '*', 'API groups'],
    ['apiVersions', '*', 'API versions'],
  ] as const;
  for (const [name, wildcard, what] of wildcards) {
    const values = rule[name];
    const place = path.child(name);
    if (isUnset(values)) errors.push(field.required(place));
    else if ((values?.length ?? 0) > 1 && values?.includes(wildcard) === true) {
      errors.push(field.invalid(place, values, `if '${wildcard}' is present, must not specify other ${what}`));
    }
    if (name === 'apiVersions') {
      errors.push(...each(values, place, (value, item) => (value === '' ? [field.required(item)] : [])));
    }
  }
  errors.push(...validateResources(rule.resources, path.child('resources')));
  return [...errors, ...optionalOneOf(rule.scope, ['*', 'Cluster', 'Namespaced'], path.child('scope'))];
}

/** Rejects resources that a wildcard in the same rule already covers. */
function validateResources(resources: List<string>, path: FieldPath): FieldError[] {
  if (isUnset(resources)) return [field.required(path)];
  const list = resources ?? [];
  const withAllSubresources = new Set<string>();
  const ofAllResources = new Set<string>();
  const errors = each(list, path, (name, place) => {
    if (name === '') return [field.required(place)];
    const slash = name.indexOf('/');
    if (slash === -1) return [];
    const [resource, subresource] = [name.slice(0, slash), name.slice(slash + 1)];
    const covering = [
      ...(withAllSubresources.has(resource) ? [`${resource}/*`] : []),
      ...(ofAllResources.has(subresource) ? [`*/${subresource}`] : []),
    ];
    if (subresource === '*') withAllSubresources.add(resource);
    if (resource === '*') ofAllResources.add(subresource);
    return covering.map((wildcard) =>
      field.invalid(place, name, `if '${wildcard}' is present, must not specify ${name}`),
    );
  });
  if (list.length > 1 && list.includes('*/*')) {
    errors.push(field.invalid(path, list, "if '*/*' is present, must not specify other resources"));
  }
  if (list.includes('*') && list.some((name) => name !== '' && name !== '*' && !name.includes('/'))) {
    const text = "if '*' is present, must not specify other resources without subresources";
    errors.push(field.invalid(path, list, text));
  }
  return errors;
}
