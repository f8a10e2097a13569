import {
  type HTTPIngressPath,
  type Ingress,
  type IngressBackend,
  type IngressClass,
  type IngressRule,
  type TypedLocalObjectReference,
} from '#api';
import {
  type DeepReadonly,
  field,
  type FieldError,
  FieldPath,
  isDns1123Subdomain,
  isPathSegmentName,
  isValidPortName,
  isValidPortNumber,
  isWildcardDns1123Subdomain,
} from '#machinery';
import { isAddress } from '../validation/addresses';
import {
  dnsLabel,
  dnsSubdomain,
  domainPrefixedPath,
  each,
  immutable,
  invalids,
  isUnset,
  oneOf,
  type Validation,
} from '../validation/checks';

const spec = FieldPath.of('spec');

const classAnnotation = 'kubernetes.io/ingress.class';

export const ingressValidation: Validation<Ingress> = {
  validateCreate: validateIngress,
  validateUpdate: validateIngress,
  warningsOnCreate: ({ metadata, spec: own }) =>
    metadata?.annotations?.[classAnnotation] === undefined || own?.ingressClassName !== undefined
      ? []
      : [`annotation "${classAnnotation}" is deprecated, please use 'spec.ingressClassName' instead`],
};

function validateIngress({ spec: own = {} }: DeepReadonly<Ingress>): FieldError[] {
  const errors: FieldError[] = [];
  if (isUnset(own.rules) && own.defaultBackend === undefined) {
    const error = field.invalid(spec, own.rules, 'either `defaultBackend` or `rules` must be specified');
    errors.push({ ...error, valueAt: 'spec.rules' });
  }
  if (own.defaultBackend !== undefined)
    errors.push(...validateBackend(own.defaultBackend, spec.child('defaultBackend')));
  errors.push(...each(own.rules, spec.child('rules'), validateRule));
  errors.push(
    ...each(own.tls, spec.child('tls'), ({ hosts, secretName }, place) => [
      ...each(hosts, place.child('hosts'), (host, hostPath) =>
        invalids(host.includes('*') ? isWildcardDns1123Subdomain(host) : isDns1123Subdomain(host), hostPath, host),
      ),
      ...(isUnset(secretName) ? [] : dnsSubdomain(secretName ?? '', place.child('secretName'))),
    ]),
  );
  if (own.ingressClassName !== undefined)
    errors.push(...dnsSubdomain(own.ingressClassName, spec.child('ingressClassName')));
  return errors;
}

function validateRule({ host = '', http }: DeepReadonly<IngressRule>, path: FieldPath): FieldError[] {
  const errors: FieldError[] = [];
  const place = path.child('host');
  if (host !== '') {
    if (isAddress(host)) errors.push(field.invalid(place, host, 'must be a DNS name, not an IP address'));
    else if (host.includes('*')) errors.push(...invalids(isWildcardDns1123Subdomain(host), place, host));
    else errors.push(...dnsSubdomain(host, place));
  }
  if (http === undefined) return errors;
  const paths = path.child('http', 'paths');
  return isUnset(http.paths)
    ? [...errors, field.required(paths)]
    : [...errors, ...each(http.paths, paths, validatePath)];
}

const sequences = ['//', '/./', '/../', '%2f', '%2F'];
const suffixes = ['/..', '/.'];

function validatePath({ path = '', pathType, backend }: DeepReadonly<HTTPIngressPath>, place: FieldPath): FieldError[] {
  if (isUnset(pathType)) return [field.required(place.child('pathType'), 'pathType must be specified')];
  const at = place.child('path');
  const errors: FieldError[] = [];
  switch (pathType) {
    case 'Exact':
    case 'Prefix':
      if (!path.startsWith('/')) errors.push(field.invalid(at, path, 'must be an absolute path'));
      else {
        for (const text of sequences.filter((sequence) => path.includes(sequence))) {
          errors.push(field.invalid(at, path, `must not contain '${text}'`));
        }
        for (const text of suffixes.filter((suffix) => path.endsWith(suffix))) {
          errors.push(field.invalid(at, path, `cannot end with '${text}'`));
        }
      }
      break;
    case 'ImplementationSpecific':
      if (path !== '' && !path.startsWith('/')) errors.push(field.invalid(at, path, 'must be an absolute path'));
      break;
    default:
      errors.push(field.notSupported(place.child('pathType'), pathType, ['Exact', 'ImplementationSpecific', 'Prefix']));
  }
  return [...errors, ...validateBackend(backend, place.child('backend'))];
}

function validateBackend({ service, resource }: DeepReadonly<IngressBackend>, path: FieldPath): FieldError[] {
  if (resource !== undefined && service !== undefined) {
    return [field.invalid(path, '', 'cannot set both resource and service backends')];
  }
  if (resource !== undefined) {
    const place = path.child('resource');
    return validateReference(resource, place);
  }
  if (service === undefined) return [field.invalid(path, '', 'resource or service backend is required')];
  const place = path.child('service');
  const { name = '', number = 0 } = service.port ?? {};
  const errors = isUnset(service.name)
    ? [field.required(place.child('name'))]
    : dnsLabel(service.name, place.child('name'));
  if (name !== '' && number !== 0) {
    errors.push(field.invalid(path, '', 'cannot set both port name & port number'));
  } else if (name !== '') {
    errors.push(...invalids(isValidPortName(name), place.child('port', 'name'), name));
  } else if (number !== 0) {
    errors.push(...invalids(isValidPortNumber(number), place.child('port', 'number'), number));
  } else {
    errors.push(field.required(path, 'port name or number is required'));
  }
  return errors;
}

/** Validates a reference to an object whose names become segments of a path. */
function validateReference(
  { apiGroup, kind, name }: DeepReadonly<TypedLocalObjectReference>,
  path: FieldPath,
): FieldError[] {
  const segment = (value: string, place: FieldPath): FieldError[] =>
    isUnset(value) ? [field.required(place)] : invalids(isPathSegmentName(value), place, value);
  return [
    ...(apiGroup === undefined || apiGroup === null ? [] : dnsSubdomain(apiGroup, path.child('apiGroup'))),
    ...segment(kind, path.child('kind')),
    ...segment(name, path.child('name')),
  ];
}

export const ingressClassValidation: Validation<IngressClass> = {
  validateCreate: validateIngressClass,
  validateUpdate: (object, old) => [
    ...immutable(object.spec?.controller ?? '', old.spec?.controller ?? '', spec.child('controller')),
    ...validateIngressClass(object),
  ],
};

const MAXIMUM_CONTROLLER = 250;
function validateIngressClass({ spec: own }: DeepReadonly<IngressClass>): FieldError[] {
  const { controller = '', parameters } = own ?? {};
  const at = spec.child('controller');
  const errors: FieldError[] = [];
  if (controller === '') errors.push(field.required(at));
  else {
    if (controller.length > MAXIMUM_CONTROLLER) errors.push(field.tooLong(at, MAXIMUM_CONTROLLER));
    errors.push(...domainPrefixedPath(controller, at));
  }
  if (parameters === undefined) return errors;
  const place = spec.child('parameters');
  const { namespace, scope } = parameters;
  errors.push(...validateReference(parameters, place));
  if (scope === undefined) return [...errors, field.required(place.child('scope'))];
  errors.push(...oneOf(scope, ['Cluster', 'Namespace'], place.child('scope')));
  if (scope === 'Namespace') {
    if (isUnset(namespace)) {
      errors.push(field.required(place.child('namespace'), "`parameters.scope` is set to 'Namespace'"));
    } else errors.push(...dnsLabel(namespace ?? '', place.child('namespace')));
  }
  if (scope === 'Cluster' && namespace !== undefined) {
    errors.push(field.forbidden(place.child('namespace'), "`parameters.scope` is set to 'Cluster'"));
  }
  return errors;
}
