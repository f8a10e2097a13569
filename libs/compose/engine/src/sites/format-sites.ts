import { type Site } from './check-sites';

const remarks: Readonly<Record<Site['state'], string>> = {
  ready: '',
  pending: ' (its certificate is being ordered)',
  blocked: ' (not reachable yet)',
  unresponsive: ' (does not respond)',
  unvisited: ' (has its certificate; neither this machine nor the cluster could request it)',
  stopped: ' (its service has no replicas)',
  unknown: ' (has its certificate; DNS was not checked)',
};

/** The end of the output of `up`: the problems, what to do next, and a line for each domain. */
export async function formatSites({
  domains,
  sites = [],
  namespace,
}: {
  domains: readonly string[];
  sites?: readonly Site[];
  namespace: string;
}): Promise<string[]> {
  // The hosts of one certificate share its problem.
  const all = sites.flatMap(({ problems }) => problems);
  const problems = [...new Map(all.map((problem) => [problem.summary, problem])).values()];
  const lines = problems.length === 0 ? [] : ['', (await import('#diagnosis')).formatProblems(problems), ''];
  const open = sites.find(({ state }) => state === 'blocked') ?? sites.find(({ state }) => state === 'pending');
  if (open !== undefined) {
    const purpose = open.state === 'blocked' ? 'After the correction, get' : 'Wait for';
    lines.push(`${purpose} the certificate with: nestor compose up`);
  }
  const suspect = sites.find(({ state }) => state === 'unresponsive') ?? open;
  if (suspect !== undefined) lines.push(`Check the site with: nestor why https://${suspect.host} -n ${namespace}`);
  for (const domain of domains) {
    const state = sites.find(({ host }) => host === domain)?.state ?? 'ready';
    lines.push(`Domain: https://${domain}${remarks[state]}`);
  }
  return lines;
}
