import { field, type FieldError, FieldPath, isDns1123Label, isDns1123Subdomain, struct } from '#machinery';
import {
  type ConfigurationKind,
  decodeConfiguration,
  invalidFile,
  list,
  requireValid,
  string,
} from '../../../core/configuration/configuration-file';
import { type PodSecurityConfig, type PodSecurityExemptions } from '../../../config';
import { privilegedPolicy, readStandard } from './policy';
import { type Standard } from './standards';

interface Content {
  readonly defaults: Readonly<Record<string, string>>;
  readonly exemptions: Partial<PodSecurityExemptions>;
}

const modes = ['enforce', 'audit', 'warn'] as const;
const strings = list(string);
const file: ConfigurationKind = {
  title: 'the configuration of PodSecurity',
  apiVersion: 'pod-security.admission.config.k8s.io/v1',
  kind: 'PodSecurityConfiguration',
  fields: {
    defaults: struct(
      'PodSecurityDefaults',
      Object.fromEntries(modes.flatMap((mode) => [mode, `${mode}-version`]).map((name) => [name, string])),
    ),
    exemptions: struct('PodSecurityExemptions', { usernames: strings, namespaces: strings, runtimeClasses: strings }),
  },
};

/** Reads a `PodSecurityConfiguration` in YAML or JSON. @throws SettingsError that lists all problems */
export function readPodSecurityConfig(text: string): PodSecurityConfig {
  const { content, strictErrors } = decodeConfiguration<Content>(text, file);
  if (strictErrors.length > 0) throw invalidFile(file.title, strictErrors);
  const { defaults = {}, exemptions: { usernames = [], namespaces = [], runtimeClasses = [] } = {} } = content;
  const errors: FieldError[] = [];
  const [enforce, audit, warn] = modes.map((mode) =>
    readStandard(
      mode,
      // Upstream treats empty values like missing ones.
      (name) => defaults[name] || undefined,
      privilegedPolicy[mode],
      'restricted',
      (name, value, rule) => errors.push(field.invalid(FieldPath.of('defaults', name), value, rule)),
    ),
  ) as [Standard, Standard, Standard];
  const path = FieldPath.of('exemptions');
  const isPresent = (name: string): string[] => (name === '' ? ['username must not be empty'] : []);
  errors.push(
    ...checkNames(namespaces, path.child('namespaces'), isDns1123Label),
    ...checkNames(runtimeClasses, path.child('runtimeClasses'), isDns1123Subdomain),
    ...checkNames(usernames, path.child('usernames'), isPresent),
  );
  requireValid(file.title, errors);
  return { defaults: { enforce, audit, warn }, exemptions: { usernames, namespaces, runtimeClasses } };
}

function checkNames(names: readonly string[], path: FieldPath, check: (name: string) => string[]): FieldError[] {
  return names.flatMap((name, index) => {
    const problems = check(name);
    if (problems.length > 0) return [field.invalid(path.index(index), name, problems.join(', '))];
    return names.indexOf(name) < index ? [field.duplicate(path.index(index), name)] : [];
  });
}
