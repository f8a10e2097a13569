import { type Cluster, clusters } from '#api/federation';
import { type ObjectClient, type ObjectList } from '#client';
import { type AdministratorOptions, asAdministrator } from '#cluster';
import { type DeepReadonly, hasReason, ignoring, UserError } from '#machinery';
import { alignColumns, type OutputOptions, printJson } from '#terminal';
import { noFederation } from './no-federation';

/** Prints the member clusters. */
export async function listMembers(options: AdministratorOptions & OutputOptions): Promise<void> {
  const { items } = await asAdministrator(options, (client) => list(client));
  if (options.output === 'json') return printJson(items);
  const rows = items.map(({ metadata, spec, status }) => {
    const ready = status?.conditions?.find(({ type }) => type === 'Ready')?.status ?? 'Unknown';
    const { readyNum = 0, totalNum = 0 } = status?.nodeSummary ?? {};
    return [
      metadata?.name ?? '',
      ready,
      status?.kubernetesVersion ?? '<unknown>',
      `${readyNum}/${totalNum}`,
      spec.apiEndpoint ?? '<none>',
    ];
  });
  console.log(alignColumns([['NAME', 'READY', 'VERSION', 'NODES', 'SERVER'], ...rows]));
}

/** Removes a cluster. The federation controller first moves its workloads to the other clusters. */
export async function unjoinFederation(name: string, options: AdministratorOptions): Promise<void> {
  await asAdministrator(options, async (client) => {
    await list(client);
    try {
      await client.delete(clusters, { namespace: '', name });
    } catch (error) {
      if (hasReason(error, 'NotFound')) throw new UserError(`there is no cluster ${name} in the federation`);
      throw error;
    }
  });
  console.log(
    `cluster "${name}" leaves the federation; nestor federation list shows it until its workloads have moved`,
  );
}

async function list(client: ObjectClient): Promise<ObjectList<DeepReadonly<Cluster>>> {
  const members = await ignoring(client.list(clusters), 'NotFound');
  if (members === undefined) throw new UserError(noFederation);
  return members;
}
