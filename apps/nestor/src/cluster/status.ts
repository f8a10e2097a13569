import { existsSync } from 'node:fs';
import {
  type AdministratorOptions,
  ask,
  commandFor,
  dataDirectory,
  holderOf,
  isLocalCluster,
  isServerDirectory,
} from '#cluster';
import { UserError } from '#machinery';
import { type OutputOptions, printJson } from '#terminal';
import { describe, inspectCluster, summarize } from '../../../local';

/** Prints the status of the cluster on the data directory. Fails if none is running. */
export async function status(options: OutputOptions & AdministratorOptions): Promise<void> {
  if (!isLocalCluster(options) || isServerDirectory(options.dataDir))
    return (await import('./server-status.js')).printClusterStatus(options);
  const directory = dataDirectory(options.dataDir);
  const isJson = options.output === 'json';
  const report = await ask(directory.socket, 'report');
  if (report !== undefined)
    return isJson ? printJson(summarize(directory, report)) : console.log(describe(report, Date.now()));
  if (isJson && existsSync(directory.clusterFile)) printJson(await inspectCluster(directory));
  const holder = await holderOf(directory);
  if (holder !== undefined) throw new UserError(`process ${holder.pid} holds ${directory.root} but does not respond`);
  throw new UserError(`no cluster is running on ${directory.root}; start it with: ${commandFor(directory, 'up')}`);
}
