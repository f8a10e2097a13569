import { clusterRef, createProblem, type Problem, quote } from '#diagnosis';
import { type Setting } from '#process';
import { type ServerStatus } from '#servers-api/operations';
import { keys, type Values } from '../../../../composition';

/** The `details` of the section `settings` in a server's status. */
export interface SettingsDetails {
  /** A digest of each value that is not the default, by key. If the value names a file, the digest is of the file's content. */
  readonly digests: Readonly<Record<string, string>>;
  /** The values that cannot be secrets, by key. Version 0.3.0 omits them. */
  readonly publicValues?: Readonly<Record<string, string>>;
  /** Whether `nestor server config` has made a change here that it has neither committed nor undone. */
  readonly isChanging: boolean;
}

/** These keys describe one machine, so they are neither compared nor set on all servers. */
const machineKeys = /^(runtime|logs|dashboard|components\.(node-agent\.NODE_(NAME|IP\w*)|dashboard\.LISTEN_ADDRESS))$/;
/** The keys that `nestor server config set` refuses, with the reasons. */
export const fixedKeys: readonly (readonly [RegExp, string])[] = [
  [machineKeys, 'it describes one machine'],
  [/^port$/, 'workers and kubeconfigs would lose the API'],
  [/\.ENCRYPTION_PROVIDER_CONFIG$/, 'an undo could leave Secrets that no server can decrypt'],
];
/** Servers may differ in these keys on purpose, for example because of their hardware. */
const freeKeys =
  /^((backup(Location|Schedule)|replicatedVolumes)$|components\.(logs|dashboard|node-agent)\.(?!OVERLAY$))/;

/** The kinds of settings whose values the status may show. Settings with text, URLs or files may contain credentials, so they are not listed. */
const publicKinds: readonly Setting['kind'][] = [
  'bool',
  'choice',
  'count',
  'duration',
  'integer',
  'range',
  'ip',
  'cidr',
  'cidrs',
  'networks',
];

export function selectPublicValues(values: Values): Record<string, string> {
  const selected = [...values].filter(([, { key }]) => publicKinds.includes(key.setting.kind));
  return Object.fromEntries(selected.map(([path, { text }]) => [path, text]));
}

/** Compares the `cluster.yaml` of the servers that report it. Values that may be secrets are not shown. */
export function findDifferences(servers: readonly ServerStatus[]): { problems: Problem[]; notes: string[] } {
  const reports = servers.flatMap(({ name, sections }) => {
    const details = sections['settings']?.details as SettingsDetails | undefined;
    return details === undefined ? [] : { name, ...details };
  });
  const names = (group: typeof reports): string => group.map(({ name }) => name).join(', ');
  const problems: Problem[] = [];
  const notes: string[] = [];
  const changing = reports.filter(({ isChanging }) => isChanging);
  const subject = clusterRef('settings');
  if (changing.length > 0)
    problems.push(createProblem('settings-change-unfinished', subject, { machines: names(changing) }));
  for (const key of new Set(reports.flatMap(({ digests }) => Object.keys(digests)))) {
    const groups = [...Map.groupBy(reports, ({ digests }) => digests[key]).values()];
    if (groups.length === 1 || machineKeys.test(key)) continue;
    const lists = groups.map((group) => `(${names(group)})`);
    const changeableKey = fixedKeys.some(([pattern]) => pattern.test(key)) ? undefined : key;
    if (freeKeys.test(key) || changing.length > 0)
      notes.push(`${key} in cluster.yaml differs between ${lists.join(' and ')}`);
    else {
      const params = { key, changeableKey, groups: lists.join(', ') };
      const values = groups.map((group) => `${names(group)}: ${describeValue(key, group)}`);
      const evidence = quote('status', ...values);
      problems.push(createProblem('settings-differ', subject, params, { severity: 'warning', evidence }));
    }
  }
  return { problems, notes };
}

/** @param group the reports of servers that have the same value */
function describeValue(key: string, group: readonly SettingsDetails[]): string {
  if (group.some(({ digests }) => digests[key] !== undefined))
    return group.flatMap(({ publicValues }) => publicValues?.[key] ?? [])[0] ?? 'a value that is not shown';
  const fallback = keys.get(key)?.setting.default;
  return fallback ? `${fallback} (the default)` : 'not set';
}
