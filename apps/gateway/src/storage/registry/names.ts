import { type NameRule } from '#kinds';
import { isDns1123Subdomain, isPathSegmentName, maskTrailingDash } from '#machinery';
import { type ServedResource } from '../../core/resources/served-resource';

/** `NameIsDNSSubdomain`, the rule of most kinds. */
export const nameIsDnsSubdomain: NameRule = (name, prefix) =>
  isDns1123Subdomain(prefix ? maskTrailingDash(name) : name);

/** Names of roles and bindings, such as `system:node`, may be any path segment. Other names are DNS subdomains. */
export function defaultNameRule({ definition }: ServedResource): NameRule {
  return definition.group === 'rbac.authorization.k8s.io' ? (name) => isPathSegmentName(name) : nameIsDnsSubdomain;
}
