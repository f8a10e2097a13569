import { type Deletion, type Plan, type Refusal, refuse } from '#plans';
import { type RetentionReport, type SettingTexts } from '#servers-api/operations';
import { type RetainedVolume } from '../../volumes/unclaimed/retained-volumes';
import { parseRetention, pickRetentions, retentions, textOrDefault, volumeRetentionKey } from './retentions';

export interface ServerRetentions {
  readonly name: string;
  /** Absent if the server did not answer, or its version cannot report retentions. */
  readonly report?: RetentionReport;
  /** Why there is no report. */
  readonly failure?: string;
}

export interface SettingsFacts {
  readonly servers: readonly ServerRetentions[];
  /** The new values, by their key in `cluster.yaml`. Null resets the setting to its default. Empty for an undo. */
  readonly texts: SettingTexts;
  /** Needed only if `volumeRetentionKey` gets lower. Absent if the API did not answer. */
  readonly retained?: readonly RetainedVolume[];
  readonly now: number;
}

/**
 * The retentions that get lower on at least one server, each with its lowest new value. Every command first undoes an unfinished change,
 * so the earlier values count too, unless `texts` replaces them.
 */
export function findLoweredRetentions({
  servers,
  texts,
}: Pick<SettingsFacts, 'servers' | 'texts'>): Map<string, string> {
  const lowered = new Map<string, string>();
  for (const { saved, earlier } of servers.flatMap(({ report }) => report ?? [])) {
    for (const [path, text] of Object.entries(pickRetentions({ ...earlier, ...texts }))) {
      const lowest = lowered.get(path);
      const amount = parseRetention(path, text);
      const isLowest = lowest === undefined || amount < parseRetention(path, lowest);
      if (amount < parseRetention(path, saved[path]) && isLowest) lowered.set(path, textOrDefault(path, text));
    }
  }
  return lowered;
}

/** The plan of `nestor server config set` and `unset`. It prints only retention values, because other values may be secrets. */
export function planSettingsChange(facts: SettingsFacts): Plan | Refusal {
  const { servers, texts } = facts;
  const changing = servers.filter(({ report }) => report?.earlier !== undefined);
  const lines = [
    `Changes ${Object.keys(texts).join(', ')} in cluster.yaml on ${listNames(servers)}.`,
    ...(changing.length > 0 ? [`Undoes the unfinished change on ${listNames(changing)} before that.`] : []),
    'It first checks that all servers are healthy, and accept the values.',
  ];
  const silent = servers.filter(({ report }) => report === undefined);
  if (silent.length === 0) return completePlan(facts, lines, 'Change the settings');
  const causes = silent.map(({ name, failure }) => `\n  ${name}: ${failure}`).join('');
  return refuse('server-silent', `cannot change the settings, and nothing was changed:${causes}`);
}

/** The plan of `nestor server config undo`. */
export function planSettingsUndo(facts: SettingsFacts): Plan {
  const changing = facts.servers.filter(({ report }) => report === undefined || report.earlier !== undefined);
  if (changing.length === 0) return { kind: 'settings', lines: ['There is no unfinished change to undo.'] };
  const line = `Gives cluster.yaml on ${listNames(changing)} the values from before an unfinished change.`;
  return completePlan(facts, [line], 'Undo the change');
}

function completePlan(facts: SettingsFacts, lines: readonly string[], action: string): Plan {
  const lowered = [...findLoweredRetentions(facts)];
  const deletes = lowered.flatMap(([path, text]) => listDeletions(path, text, facts));
  const silent = facts.servers.filter(({ report }) => report === undefined);
  const question = deletes.length > 0 ? `${action}, and delete this data?` : `${action}, although it may delete data?`;
  return {
    kind: 'settings',
    lines: [
      ...lines,
      ...lowered.map(([path, text]) => `Lowers ${path} to ${text}, which also applies to data from now on.`),
      'If the change needs it, one server at a time restarts. Pods keep running.',
    ],
    notes: silent.map(({ name, failure }) => `${name} did not report its retentions: ${failure}`),
    deletes,
    unknown: silent.map(({ name }) => `whether a retention gets lower on ${name}`),
    ...(deletes.length + silent.length > 0 && { question }),
  };
}

function listDeletions(path: string, text: string, { retained, now }: SettingsFacts): Deletion[] {
  if (path !== volumeRetentionKey || retained === undefined) return [{ what: retentions[path]!.describe(text) }];
  const limit = now - parseRetention(path, text);
  return retained
    .filter(({ deletedAt = now }) => deletedAt <= limit)
    .map(({ claim = 'of unknown name', volume }) => ({
      what: `the retained data of the deleted claim ${claim}, in the volume ${volume}`,
    }));
}

function listNames(servers: readonly ServerRetentions[]): string {
  return servers.map(({ name }) => name).join(', ');
}
