import { resources } from '#api';
import { type AdministratorOptions, readCredentials, withCluster } from '#cluster';
import { findCrowdedWorkloads, formatRef } from '#diagnosis';
import { gatherPlacement } from '#diagnosis/gather';
import { ReplicaMover } from '#diagnosis/spread';
import { TargetResolver } from '#diagnosis/why';
import { ApiError, ignoring, terminalText, UserError } from '#machinery';
import { withInterruption } from '#terminal';

interface SpreadOptions extends AdministratorOptions {
  readonly namespace?: string;
  readonly allNamespaces?: boolean;
  /** In seconds. */
  readonly timeout?: number;
}

const reasonsToStay =
  'Replicas stay while one is not ready, or if their volumes, selectors, affinities or requests suit no other machine.';

/** `nestor spread`. A workload that cannot be spread fails the command, after the others have had their turn. */
export async function spread(name: string | undefined, options: SpreadOptions): Promise<void> {
  if (name !== undefined && options.allNamespaces) throw new UserError('give a workload or -A, not both');
  const access = await readCredentials(options);
  const { namespace: home = access.namespace ?? 'default', allNamespaces, timeout = 300 } = options;
  await withCluster(access, async (client) => {
    const target = name === undefined ? undefined : await new TargetResolver(client, home).resolve(name);
    const namespace = target?.ref.namespace ?? home;
    if (target !== undefined && !['Deployment', 'StatefulSet'].includes(target.ref.kind))
      throw new UserError(`${name} is neither a Deployment nor a StatefulSet`);
    if (target !== undefined) await client.get(target.resource, { namespace, name: target.ref.name });
    else if (!allNamespaces)
      await ignoring(client.get(resources.namespaces, { namespace: '', name: home }), 'Forbidden');
    const all = findCrowdedWorkloads(await gatherPlacement(client, allNamespaces ? undefined : [namespace]));
    const chosen = all.filter(({ ref }) => target === undefined || formatRef(ref) === formatRef(target.ref));
    const scope = name ?? (allNamespaces ? 'the cluster' : `the namespace ${namespace}`);
    if (chosen.length === 0)
      console.log(`Nothing to do: ${scope} has no replicas that share one machine and can move.\n${reasonsToStay}`);
    const failures: string[] = [];
    await withInterruption(async (signal) => {
      for (const workload of chosen)
        await new ReplicaMover(client, workload, timeout * 1000, signal, console.log)
          .spread()
          .catch((error: unknown) => {
            if (signal.aborted || !(error instanceof UserError || error instanceof ApiError)) throw error;
            failures.push(terminalText(`${formatRef(workload.ref)} in ${workload.ref.namespace}: ${error.message}`));
          });
    });
    if (failures.length > 0) throw new UserError(`could not spread:\n  ${failures.join('\n  ')}`);
  });
}
