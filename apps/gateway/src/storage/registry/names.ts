import { type NameRule } from '#kinds';
import { isDns1123Subdomain, isPathSegmentName, maskTrailingDash } from '#machinery';
import { type ServedResource } from '../../core/resources/served-resource';

/** Without vowels and similar characters, so that no words appear. */
const alphabet = 'bcdfghjklmnpqrstvwxz2456789';
const suffixLength = 5;
const maximumBase = 63 - suffixLength;

/** Generates a name from at most 58 characters of `base` and five random ones. */
export function generateName(base: string, random: () => number): string {
  let name = base.slice(0, maximumBase);
  for (let i = 0; i < suffixLength; i++) name += alphabet.charAt(Math.floor(random() * alphabet.length));
  return name;
}

/** `NameIsDNSSubdomain`, the rule of most kinds. */
export const nameIsDnsSubdomain: NameRule = (name, prefix) =>
  isDns1123Subdomain(prefix ? maskTrailingDash(name) : name);

/** Names of roles and bindings, such as `system:node`, may be any path segment. Other names are DNS subdomains. */
export function defaultNameRule({ definition }: ServedResource): NameRule {
  return definition.group === 'rbac.authorization.k8s.io' ? (name) => isPathSegmentName(name) : nameIsDnsSubdomain;
}
