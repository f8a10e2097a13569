import { type HostAlias, type PodDNSConfig } from '#api';
import { type DeepReadonly, field, type FieldError, type FieldPath } from '#machinery';
import { address } from '../validation/address-forms';
import { count, dnsSubdomain, each, isUnset, type List, requiredOneOf } from '../validation/checks';

// Limits that glibc and Kubernetes support for resolv.conf(5) (KEP-2595).
const MAXIMUM_NAMESERVERS = 3;
const MAXIMUM_SEARCH_PATHS = 32;
const MAXIMUM_SEARCH_CHARACTERS = 2048;

const policies = ['ClusterFirstWithHostNet', 'ClusterFirst', 'Default', 'None'];

export function validateDnsPolicy(policy: string | undefined, path: FieldPath): FieldError[] {
  return requiredOneOf(policy, policies, path);
}

export function validateDnsConfig(
  config: DeepReadonly<PodDNSConfig> | undefined,
  policy: string | undefined,
  path: FieldPath,
): FieldError[] {
  const errors: FieldError[] = [];
  if (policy === 'None') {
    if (config === undefined) {
      return [field.required(path, 'must provide `dnsConfig` when `dnsPolicy` is None')];
    }
    if (count(config.nameservers) === 0) {
      const text = 'must provide at least one DNS nameserver when `dnsPolicy` is None';
      errors.push(field.required(path.child('nameservers'), text));
    }
  }
  if (config === undefined) return errors;
  const { nameservers, searches = [], options } = config;
  if (count(nameservers) > MAXIMUM_NAMESERVERS) {
    const text = `must not have more than ${MAXIMUM_NAMESERVERS} nameservers`;
    errors.push(field.invalid(path.child('nameservers'), nameservers, text));
  }
  errors.push(...each(nameservers, path.child('nameservers'), (server, place) => address(server, place)));
  if (searches.length > MAXIMUM_SEARCH_PATHS) {
    const text = `must not have more than ${MAXIMUM_SEARCH_PATHS} search paths`;
    errors.push(field.invalid(path.child('searches'), searches, text));
  }
  if (searches.join(' ').length > MAXIMUM_SEARCH_CHARACTERS) {
    const text = `must not have more than ${MAXIMUM_SEARCH_CHARACTERS} characters (including spaces) in the search list`;
    errors.push(field.invalid(path.child('searches'), searches, text));
  }
  errors.push(...each(searches, path.child('searches'), validateSearch));
  return [
    ...errors,
    ...each(options, path.child('options'), ({ name }, place) =>
      isUnset(name) ? [field.required(place, 'must not be empty')] : [],
    ),
  ];
}

/** Validates a search domain. Underscores are allowed, and `.` for the root. */
function validateSearch(search: string, path: FieldPath): FieldError[] {
  if (search === '.') return [];
  const plain = search.replace(/\.$/, '');
  if (searchPattern.test(plain)) return [];
  const text = `a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '_', '-' or '.', and must start and end with an alphanumeric character (e.g. 'example.com', regex used for validation is '${searchLabels}')`;
  return [field.invalid(path, plain, text)];
}

const searchLabels = '_?[a-z0-9]([-_a-z0-9]*[a-z0-9])?(\\._?[a-z0-9]([-_a-z0-9]*[a-z0-9])?)*';
const searchPattern = new RegExp(`^${searchLabels}$`);

export function validateHostAliases(aliases: List<DeepReadonly<HostAlias>>, path: FieldPath): FieldError[] {
  return each(aliases, path, ({ ip = '', hostnames }, place) => [
    ...address(ip, place.child('ip')),
    ...each(hostnames, place.child('hostnames'), dnsSubdomain),
  ]);
}
