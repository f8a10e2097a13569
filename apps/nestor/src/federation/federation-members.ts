import { type AdministratorOptions, asAdministrator, FederationMembers, readCredentials } from '#cluster';
import { isDns1123Label, UserError } from '#machinery';
import { alignColumns, type OutputOptions, printJson } from '#terminal';

interface JoinOptions extends AdministratorOptions {
  readonly clusterKubeconfig: string;
  readonly label?: string;
  readonly region?: string;
}

export async function joinFederation(name: string, options: JoinOptions): Promise<void> {
  if (!isDns1123Label(name)) throw new UserError('the name may have lower case letters, digits and hyphens');
  const labels = parseLabels(options.label);
  const member = await readCredentials({ dataDir: options.dataDir, kubeconfig: options.clusterKubeconfig });
  const { server, ca: caPem, servername, proxyUrl } = member;
  if (caPem === undefined)
    throw new UserError(
      `the kubeconfig ${options.clusterKubeconfig} has no certificate-authority, which the federation needs`,
    );
  if (servername !== undefined || proxyUrl !== undefined)
    console.error(
      `Note: the federation connects to ${server} without a proxy or tls-server-name; the member is not ready unless that works.`,
    );
  await asAdministrator(options, (client) =>
    new FederationMembers(client).join(name, { ...member, ca: caPem }, { labels, region: options.region }),
  );
  console.log(`cluster "${name}" joined the federation`);
}

/** Prints the member clusters. */
export async function listMembers(options: AdministratorOptions & OutputOptions): Promise<void> {
  const items = await asAdministrator(options, (client) => new FederationMembers(client).list());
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

export async function unjoinFederation(name: string, options: AdministratorOptions): Promise<void> {
  await asAdministrator(options, (client) => new FederationMembers(client).remove(name));
  console.log(
    `cluster "${name}" leaves the federation; nestor federation list shows it until its workloads have moved`,
  );
}

function parseLabels(text = ''): Record<string, string> {
  const pairs = text.split(',').filter((pair) => pair !== '');
  return Object.fromEntries(
    pairs.map((pair) => {
      const [, key, value] = /^([^=]+)=(.*)$/.exec(pair) ?? [];
      if (key === undefined || value === undefined) throw new UserError(`"${pair}" is no label; write key=value`);
      return [key, value];
    }),
  );
}
