import { field, type FieldError, FieldPath } from '#machinery';
import { type PodSecurityConfig } from '../../../config';
import { type Level, levels, type Standard } from './standards';

const prefix = 'pod-security.kubernetes.io/';
const labelsPath = FieldPath.of('metadata', 'labels');

/** The Pod Security Standards that a namespace selects with its labels. */
export interface Policy {
  /** Pods that violate it are refused. */
  readonly enforce: Standard;
  /** Pods and workloads that violate it are marked in the audit log. */
  readonly audit: Standard;
  /** Pods and workloads that violate it cause warnings. */
  readonly warn: Standard;
}

const privileged: Standard = { level: 'privileged', version: Infinity };
/** Applies to namespaces without labels. */
export const privilegedPolicy: Policy = { enforce: privileged, audit: privileged, warn: privileged };

export const defaultPodSecurityConfig: PodSecurityConfig = {
  defaults: privilegedPolicy,
  exemptions: { usernames: [], namespaces: [], runtimeClasses: [] },
};

/** Gets the name of an invalid value, such as `enforce-version`. */
type Refuse = (name: string, value: string, rule: string) => void;

/**
 * Reads the labels of a namespace. Invalid ones are reported. An invalid level counts as the strictest for `enforce`, and
 * as none for the others; an invalid version counts as the latest.
 */
export function readPolicy(
  labels: Readonly<Record<string, string>> = {},
  defaults = privilegedPolicy,
): { readonly policy: Policy; readonly errors: readonly FieldError[] } {
  const errors: FieldError[] = [];
  const valueOf = (name: string): string | undefined => labels[prefix + name];
  const refuse: Refuse = (name, value, rule) => errors.push(field.invalid(labelsPath.key(prefix + name), value, rule));
  const enforce = readStandard('enforce', valueOf, defaults.enforce, 'restricted', refuse);
  const audit = readStandard('audit', valueOf, defaults.audit, 'privileged', refuse);
  const warn = readStandard('warn', valueOf, defaults.warn, 'privileged', refuse);
  return { policy: { enforce, audit, warn: strictestWarning(labels, enforce, warn) }, errors };
}

/** Reads the level and the version of a mode. */
export function readStandard(
  mode: keyof Policy,
  valueOf: (name: string) => string | undefined,
  standard: Standard,
  ifInvalid: Level,
  refuse: Refuse,
): Standard {
  const [level, version] = [valueOf(mode), valueOf(`${mode}-version`)];
  const known = levels.find((name) => name === level);
  if (level !== undefined && known === undefined) refuse(mode, level, `must be one of ${levels.join(', ')}`);
  const parsed = version === undefined ? standard.version : parseVersion(version);
  if (parsed === undefined) refuse(`${mode}-version`, version ?? '', 'must be "latest" or "v1.x"');
  return { level: known ?? (level === undefined ? standard.level : ifInvalid), version: parsed ?? Infinity };
}

/** Without a label of its own, `warn` is at least as strict as the level of `enforce`, so that workloads cause warnings. */
function strictestWarning(labels: Readonly<Record<string, string>>, enforce: Standard, warn: Standard): Standard {
  const isEnforced = levels.some((name) => name === labels[`${prefix}enforce`]);
  if (labels[`${prefix}warn`] !== undefined || !isEnforced) return warn;
  if (levels.indexOf(enforce.level) <= levels.indexOf(warn.level)) return warn;
  return labels[`${prefix}warn-version`] === undefined ? enforce : { ...warn, level: enforce.level };
}

/** The minor version, Infinity for `latest`; undefined for invalid text. */
function parseVersion(text: string): number | undefined {
  if (text === 'latest') return Infinity;
  const minor = /^v1\.(0|[1-9]\d*)$/.exec(text)?.[1];
  return minor === undefined ? undefined : Number(minor);
}
