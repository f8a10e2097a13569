import { componentRef, createProblem, machineRef, quote } from '#diagnosis';
import { formatBytes } from '#machinery';
import { type ClusterFacts } from './cluster-facts';
import { type Finding, type Findings } from './findings';

const QUOTA_WARNING = 0.8;
const store = componentRef('store');

export function findMajorityProblem(facts: ClusterFacts): Findings {
  const { servers, members } = facts.seen;
  // The damage of the only store is the whole problem.
  if (facts.hasLeader || (servers.length === 1 && facts.damaged.length === 1)) return { found: [], unchecked: [] };
  const counts = { responding: members.size, total: servers.length };
  const problem =
    servers.length === 1 || 2 * members.size > servers.length
      ? createProblem('store-no-leader', store, { ...counts, ...facts.describeLog('store') })
      : createProblem('store-majority-lost', store, { ...counts, ...chooseWayBack(facts) });
  return { found: [{ key: 'store/majority', problem }], unchecked: [] };
}

/** The parameters of the steps that fit. A repair is never one of them, because it needs a majority. */
function chooseWayBack(
  facts: ClusterFacts,
): Partial<Record<'machine' | 'survivor' | 'backupHolder' | 'storeBackup', string>> {
  const { servers, members } = facts.seen;
  const intact = servers.map(({ name }) => name).filter((name) => !facts.damaged.includes(name));
  const responding = intact.filter((name) => facts.reports.some((report) => report.name === name));
  const survivor = intact.find((name) => members.has(name)) ?? responding[0];
  const machine = intact.find((name) => !members.has(name));
  return { machine, ...(survivor === undefined ? facts.findLastStoreBackup() : { survivor }) };
}

export function findStoreProblems(facts: ClusterFacts): Findings {
  const { members, learners } = facts.seen;
  const found: Finding[] = [];
  const unchecked: string[] = [];
  if ('error' in learners) {
    unchecked.push('store/');
    const problem = createProblem(
      'store-members-unknown',
      store,
      {},
      { severity: 'warning', evidence: quote('error', learners.error) },
    );
    if (facts.hasLeader) found.push({ key: 'store/members', problem });
  } else {
    for (const address of learners) {
      const problem = createProblem(
        'join-unfinished',
        { apiVersion: '', kind: 'Machine', name: address },
        {},
        { severity: 'warning' },
      );
      found.push({ key: `store/learners/${address}`, problem });
    }
  }
  for (const [name, { errors }] of members) {
    const evidence = quote('error', ...errors.filter((error) => !isQuotaAlarm(error)));
    if (evidence.length === 0) continue;
    const problem = createProblem('store-member-failing', machineRef(name), facts.describeLog('store', name), {
      evidence,
    });
    found.push({ key: `servers/${name}/member`, problem });
  }
  const size = Math.max(0, ...[...members.values()].map((member) => member.size));
  const quota = Math.min(...facts.reports.map(({ storeQuotaBytes = Infinity }) => storeQuotaBytes));
  const newQuota = quota === Infinity ? undefined : 2 * Math.max(quota, size);
  if (isStoreFull(facts)) {
    unchecked.push('store/quota');
    found.push({ key: 'store/alarm', problem: createProblem('store-full', store, { newQuota }) });
  } else if (size >= QUOTA_WARNING * quota) {
    const params = { size: formatBytes(size), quota: formatBytes(quota), newQuota };
    found.push({
      key: 'store/quota',
      problem: createProblem('store-nearly-full', store, params, { severity: 'warning' }),
    });
  }
  return { found, unchecked };
}

export function isStoreFull({ seen }: ClusterFacts): boolean {
  return [...seen.members.values()].some(({ errors }) => errors.some(isQuotaAlarm));
}

function isQuotaAlarm(error: string): boolean {
  return error.includes('alarm:NOSPACE');
}
