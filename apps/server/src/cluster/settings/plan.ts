import { type Deletion, type Plan } from '#plans';
import { parsers } from '#process';
import { type ClusterConfig, keys } from '../../../../composition';
import { type RetainedVolume } from '../../volumes/unclaimed/retained-volumes';

/** For each retention setting, a function that describes the data that is deleted if the setting is lowered to `value`. */
const retentions: Readonly<Record<string, (value: string) => string>> = {
  backupRetention: (count) => `any backups beyond the newest ${count}, when the next backup is complete`,
  storeBackupRetention: (count) => `any backups of the store beyond a server's newest ${count}, with its next one`,
  'components.logs.LOGS_RETENTION': (age) => `the stored log lines that are older than ${age}`,
  'components.dashboard.EVENT_RETENTION': (age) => `the dashboard's events that are older than ${age}`,
  'components.dashboard.CHANGE_RETENTION': (age) => `the entries of the change history that are older than ${age}`,
  'components.dashboard.METRICS_RETENTION': (age) => `the recorded usage of pods and nodes that is older than ${age}`,
};

export const volumeRetentionKey = 'deletedVolumeRetention';

export interface SettingsFacts {
  readonly servers: readonly string[];
  readonly current: ClusterConfig;
  /** The new values, by their key in `cluster.yaml`. Null resets the setting to its default. */
  readonly texts: Readonly<Record<string, string | null>>;
  /** Needed only if the change lowers `volumeRetentionKey`. */
  readonly retained: readonly RetainedVolume[];
  readonly now: number;
}

/** The keys of the change that make the cluster keep data for a shorter time. */
export function findLoweredRetentions({ current, texts }: Pick<SettingsFacts, 'current' | 'texts'>): string[] {
  return Object.keys(texts).filter(
    (path) =>
      (path === volumeRetentionKey || Object.hasOwn(retentions, path)) &&
      parseRetention(path, texts[path]) < parseRetention(path, current.values.get(path)?.text),
  );
}

/** The plan of `nestor server config set` and `unset`. It prints only retention values, because other values may be secrets. */
export function planSettingsChange(facts: SettingsFacts): Plan {
  const { servers, texts } = facts;
  const deletes = findLoweredRetentions(facts).flatMap((path): Deletion[] =>
    path === volumeRetentionKey
      ? listExpiringVolumes(facts)
      : [{ what: retentions[path]!(textOrDefault(path, texts[path])) }],
  );
  return {
    kind: 'settings',
    lines: [
      `Changes ${Object.keys(texts).join(', ')} in cluster.yaml on ${servers.join(', ')}.`,
      'It first checks that all servers are healthy, and accept the values.',
      'If the change needs it, one server at a time restarts. Pods keep running.',
    ],
    deletes,
    ...(deletes.length > 0 && { question: 'Change the settings, and delete this data?' }),
  };
}

function listExpiringVolumes({ retained, texts, now }: SettingsFacts): Deletion[] {
  const limit = now - parseRetention(volumeRetentionKey, texts[volumeRetentionKey]);
  return retained
    .filter(({ deletedAt = now }) => deletedAt <= limit)
    .map(({ claim = 'of unknown name', volume }) => ({
      what: `the retained data of the deleted claim ${claim}, in the volume ${volume}`,
    }));
}

function textOrDefault(path: string, text: string | null | undefined): string {
  return text ?? String(keys.get(path)!.setting.default);
}

/** Parses a retention setting, or its default if `text` is absent. The result is a number of backups, or milliseconds. */
function parseRetention(path: string, text: string | null | undefined): number {
  const { setting } = keys.get(path)!;
  return Number(parsers[setting.kind](textOrDefault(path, text), setting));
}
