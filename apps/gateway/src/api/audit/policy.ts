import { field, type FieldError, FieldPath, isDns1123Subdomain, struct } from '#machinery';
import { type Attributes } from '../../auth/authz/attributes';
import {
  boolean,
  type ConfigurationKind,
  decodeConfiguration,
  invalidFile,
  list,
  requireValid,
  string,
} from '../../core/configuration/configuration-file';
import { type AuditLevel } from '../../core/request/request-audit';

export type AuditStage = 'RequestReceived' | 'ResponseStarted' | 'ResponseComplete' | 'Panic';

/** What the policy says about one request. */
export interface AuditDecision {
  readonly level: AuditLevel;
  readonly omitStages: readonly AuditStage[];
  readonly omitManagedFields: boolean;
}

export interface AuditPolicy {
  /** `user` is absent for requests that are not authenticated. */
  decide(attributes: Omit<Attributes, 'user'> & Partial<Pick<Attributes, 'user'>>): AuditDecision;
  /** Fields that the policy has, but that do not exist. Like upstream, they do not make it invalid. */
  readonly unknownFields: readonly string[];
}

interface GroupResources {
  readonly group?: string;
  readonly resources?: readonly string[];
  readonly resourceNames?: readonly string[];
}

interface Rule {
  readonly level?: AuditLevel;
  readonly users?: readonly string[];
  readonly userGroups?: readonly string[];
  readonly verbs?: readonly string[];
  readonly resources?: readonly GroupResources[];
  readonly namespaces?: readonly string[];
  readonly nonResourceURLs?: readonly string[];
  readonly omitStages?: readonly AuditStage[];
  readonly omitManagedFields?: boolean;
}

interface Policy {
  readonly rules: readonly Rule[];
  readonly omitStages: readonly AuditStage[];
  readonly omitManagedFields: boolean;
}

const strings = list(string);
const groupResources = struct('GroupResources', { group: string, resources: strings, resourceNames: strings });
const rule = struct('PolicyRule', {
  level: string,
  users: strings,
  userGroups: strings,
  verbs: strings,
  resources: list(groupResources),
  namespaces: strings,
  nonResourceURLs: strings,
  omitStages: strings,
  omitManagedFields: boolean,
});
const file: ConfigurationKind = {
  title: 'the audit policy',
  apiVersion: 'audit.k8s.io/v1',
  kind: 'Policy',
  fields: { rules: list(rule), omitStages: strings, omitManagedFields: boolean },
};

const levels: readonly AuditLevel[] = ['None', 'Metadata', 'Request', 'RequestResponse'];
const stages: readonly AuditStage[] = ['RequestReceived', 'ResponseStarted', 'ResponseComplete', 'Panic'];

/** Whether events of a level have what belongs to another level. */
export function includes(level: AuditLevel, other: AuditLevel): boolean {
  return levels.indexOf(level) >= levels.indexOf(other);
}

/** Reads an audit policy, YAML or JSON. @throws SettingsError with all problems */
export function parseAuditPolicy(text: string): AuditPolicy {
  const { content, strictErrors } = decodeConfiguration<Policy>(text, file);
  const { rules = [], omitStages = [], omitManagedFields = false } = content;
  const path = FieldPath.root.child('rules');
  requireValid(
    file.title,
    rules.flatMap((one, index) => validateRule(one, path.index(index))),
  );
  if (rules.length === 0) throw invalidFile(file.title, ['it has no rules']);
  return {
    unknownFields: strictErrors,
    decide(attributes) {
      const found = rules.find((one) => ruleMatches(one, attributes));
      return {
        level: found?.level ?? 'None',
        omitStages: [...omitStages, ...(found?.omitStages ?? [])],
        omitManagedFields: found?.omitManagedFields ?? omitManagedFields,
      };
    },
  };
}

function validateRule(one: Rule, path: FieldPath): readonly FieldError[] {
  const { level, nonResourceURLs = [], resources = [], namespaces = [], omitStages = [] } = one;
  const errors: FieldError[] = [];
  if (level === undefined) errors.push(field.required(path.child('level')));
  else if (!levels.includes(level)) errors.push(field.notSupported(path.child('level'), level, levels));
  nonResourceURLs.forEach((url, index) => {
    if (url === '*') return;
    const at = path.child('nonResourceURLs').index(index);
    if (!url.startsWith('/')) {
      errors.push(field.invalid(at, url, "non-resource URL rules must begin with a '/' character"));
    }
    if (url.slice(0, -1).includes('*')) {
      const text = "non-resource URL wildcards '*' must be the final character of the rule";
      errors.push(field.invalid(at, url, text));
    }
  });
  for (const { group = '', resources: names = [], resourceNames = [] } of resources) {
    const problems = group === '' || group === '*' ? [] : isDns1123Subdomain(group);
    if (problems.length > 0) {
      errors.push(field.invalid(path.child('resources').child('group'), group, problems.join(',')));
    }
    if (resourceNames.length > 0 && names.length === 0) {
      const at = path.child('resources').child('resourceNames');
      errors.push(field.invalid(at, resourceNames, 'using resourceNames requires at least one resource'));
    }
  }
  omitStages.forEach((stage, index) => {
    if (stages.includes(stage)) return;
    const at = path.child('omitStages').index(index);
    errors.push(field.invalid(at, stage, `allowed stages are ${stages.join(',')}`));
  });
  if (nonResourceURLs.length > 0 && (resources.length > 0 || namespaces.length > 0)) {
    const text = 'rules cannot apply to both regular resources and non-resource URLs';
    errors.push(field.invalid(path.child('nonResourceURLs'), nonResourceURLs, text));
  }
  return errors;
}

type Request = Parameters<AuditPolicy['decide']>[0];

/** An empty list of a rule matches everything. */
const has = (list: readonly string[] | undefined, value: string): boolean =>
  list === undefined || list.length === 0 || list.includes(value);

function ruleMatches(one: Rule, request: Request): boolean {
  const { users = [], userGroups = [], verbs, namespaces = [], resources = [], nonResourceURLs = [] } = one;
  const { user, verb } = request;
  if (users.length > 0 && !users.includes(user?.name ?? '')) return false;
  if (userGroups.length > 0 && user?.groups.some((group) => userGroups.includes(group)) !== true) return false;
  if (!has(verbs, verb)) return false;
  if (namespaces.length > 0 || resources.length > 0) {
    if (!request.isResourceRequest || !has(namespaces, request.namespace)) return false;
    return resources.length === 0 || resources.some((one) => resourceMatches(one, request));
  }
  if (nonResourceURLs.length === 0) return true;
  return !request.isResourceRequest && nonResourceURLs.some((url) => pathMatches(request.path, url));
}

function resourceMatches(
  { group = '', resources = [], resourceNames }: GroupResources,
  { group: actual, resource, subresource, name }: Request,
): boolean {
  if (group !== '*' && group !== actual) return false;
  if (resources.length === 0) return true;
  if (!has(resourceNames, name)) return false;
  const combined = subresource === '' ? resource : `${resource}/${subresource}`;
  return resources.some(
    (pattern) =>
      pattern === '*' ||
      pattern === combined ||
      (subresource !== '' && pattern === `*/${subresource}`) ||
      pattern === `${resource}/*`,
  );
}

function pathMatches(path: string, pattern: string): boolean {
  return pattern === '*' || pattern === path || (pattern.endsWith('*') && path.startsWith(pattern.slice(0, -1)));
}
