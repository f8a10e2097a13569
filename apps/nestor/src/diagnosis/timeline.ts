import { type Command } from 'commander';
import { type AdministratorOptions, withCluster } from '#cluster';
import { objectNames, TargetResolver } from '#diagnosis/why';
import { UserError } from '#machinery';
import { alignColumns, type OutputOptions, printJson } from '#terminal';
import { deriveTimeline, formatTimeline, readRecords } from '#timeline';
import { callerAccess } from '../options/caller';

type TimelineOptions = AdministratorOptions & OutputOptions & { readonly namespace?: string };

/** Prints which service did what in the latest rollout of a workload. */
export async function timeline(words: readonly string[], options: TimelineOptions, command: Command): Promise<void> {
  const isOneName = words.length === (words[0]?.includes('/') ? 1 : 2);
  if (!isOneName) throw new UserError('name one workload, such as deployment/web');
  const access = await callerAccess(options, command);
  const records = await withCluster(access, async (client) => {
    const resolver = new TargetResolver(client, options.namespace ?? access.namespace ?? 'default');
    const { ref } = await resolver.resolve(objectNames(words)[0]!);
    return readRecords(client, ref, Date.now());
  });
  const result = deriveTimeline(records);
  if (options.output === 'json') printJson(result);
  else console.log(formatTimeline(result, alignColumns));
}
