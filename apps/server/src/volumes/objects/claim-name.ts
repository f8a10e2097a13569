import { isDns1123Label, isDns1123Subdomain, UserError } from '#machinery';

/** Parses `namespace/name` or `name`. Fails with a UserError. */
export function parseClaim(text: string, defaultNamespace: string): { namespace: string; name: string } {
  const [, namespace = defaultNamespace, name = ''] = /^(?:(.*)\/)?(.*)$/.exec(text) ?? [];
  return { namespace: validName(namespace, isDns1123Label), name: validName(name, isDns1123Subdomain) };
}

export function validName(name: string, validate: (name: string) => readonly string[]): string {
  const [problem] = validate(name);
  if (problem !== undefined) throw new UserError(`${JSON.stringify(name)} is not a valid name: ${problem}`);
  return name;
}
