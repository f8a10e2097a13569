import { SettingsError } from '#process';

/** A component that runs as a process of its own, and serves `/metrics` there. */
export interface ComponentAddress {
  readonly job: string;
  readonly address: string;
}

/** Reads the setting `COMPONENT_METRICS`. @throws SettingsError */
export function readComponents(entries: readonly string[]): ComponentAddress[] {
  return entries.map((entry) => {
    const [, job, address] = /^([^=]+)=(\S+:\d+)$/.exec(entry) ?? [];
    if (job === undefined || address === undefined) {
      throw new SettingsError([`COMPONENT_METRICS: ${entry} is not <job>=<host>:<port>.`]);
    }
    return { job, address };
  });
}
