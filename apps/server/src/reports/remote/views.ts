import {
  type BackupList,
  type Machine,
  type ServerList,
  type UnclaimedData,
  type Volume,
  type VolumeSummary,
} from '#servers-api';
import { type DisksReport } from '#servers-api/operations';
import { freeBytesIn, storageBytes } from '#volumes/replicated';
import { describeLocalSnapshots } from '../../volumes/objects/local-snapshots';
import { summarizeVolume, surroundingsIn } from '../../volumes/summary';
import { type Observations } from '../health/observations';
import { listSnapshots } from '../../volumes/commands/claim-snapshots';
import { type ClaimFacts, claimTimeOf, whyBlocked } from '../../volumes/unclaimed/unclaimed-data';

/** By the name of the machine. */
export type DiskReports = ReadonlyMap<string, DisksReport>;

/** The namespace to which a caller's view is limited. */
export interface Scope {
  readonly namespace: string;
  /** What is older belonged to an earlier namespace of this name, and so perhaps to another team. In milliseconds. */
  readonly since: number;
}

export function describeMachines({ servers, api }: Observations, reports: DiskReports): Machine[] {
  const { nodes = [], pools = [], replicatedVolumes = [] } = 'error' in api ? {} : api;
  const workers = nodes.filter((node) => !servers.some(({ name }) => name === node.name));
  return [...servers, ...workers].map((machine): Machine => {
    const { name, address } = machine;
    const node = nodes.find((one) => one.name === name);
    const pool = pools.find(({ metadata }) => metadata?.name === name);
    return {
      name,
      address,
      role: 'ready' in machine ? 'worker' : 'server',
      ...('error' in machine
        ? { problem: machine.error }
        : { version: machine.version, problem: node?.ready === false ? node.message : undefined }),
      isSilent: 'error' in machine || ('ready' in machine && !machine.ready) || undefined,
      components: 'processes' in machine ? machine.processes : [],
      disks: (reports.get(name)?.disks ?? []).map((disk) =>
        pool && disk.name === 'pool'
          ? { ...disk, reservedBytes: disk.bytes - freeBytesIn(pool, replicatedVolumes) }
          : disk,
      ),
    };
  });
}

export function findNextCertificate({ servers, api }: Observations): ServerList['nextCertificate'] {
  const own = servers.flatMap((server) =>
    'error' in server ? [] : { ...server.certificate, name: `${server.name}/${server.certificate.name}` },
  );
  const ofDomains = ('error' in api ? [] : (api.certificates ?? [])).flatMap(({ spec, status }) =>
    status.certificate ? { name: spec.hosts.join(', ') || spec.secretName, expires: status.certificate.notAfter } : [],
  );
  return [...own, ...ofDomains].sort((a, b) => Date.parse(a.expires) - Date.parse(b.expires))[0];
}

/** The volumes that have a claim, sorted by it. */
export function describeVolumes(
  facts: ClaimFacts,
  reports: DiskReports,
  now: number,
  lineage: string | undefined,
): Volume[] {
  const surroundings = surroundingsIn(facts, now, lineage);
  const replicated = new Map(facts.replicatedVolumes.map((volume) => [volume.metadata.name, volume]));
  const nodes = Object.keys(facts.localRecords);
  const volumes = facts.claims.flatMap((claim): Volume[] => {
    const { name, volume = '', size, diskUsage } = claim;
    const object = replicated.get(volume);
    if (object !== undefined) {
      const summary = summarizeVolume(object, surroundings);
      const problem = summary.problem ?? findSizeProblem(summary, size);
      const hasLoss = (object.spec.losses ?? []).length > 0;
      return [{ ...summary, claim: name, kind: 'replicated', snapshots: listSnapshots(object), problem, hasLoss }];
    }
    const primary = nodes.find((node) => Object.hasOwn(facts.localRecords[node]!, volume));
    if (primary === undefined) return [];
    const usage = { bytes: storageBytes(size), usedBytes: reports.get(primary)?.volumeBytes?.[volume] };
    const snapshots = describeLocalSnapshots(primary, facts.localSnapshots?.[primary]?.[volume]);
    const copies = { primary, isPrimaryReady: surroundings.isReady(primary), standbys: [], snapshots };
    const problem = whyBlocked(claim, facts) ?? diskUsage?.message;
    return [{ claim: name, volume, kind: 'local', ...usage, ...copies, problem }];
  });
  return volumes.sort((a, b) => a.claim.localeCompare(b.claim));
}

function findSizeProblem({ bytes, usedBytes = 0 }: VolumeSummary, request?: string): string | undefined {
  if (storageBytes(request) > bytes)
    return `its expansion to ${request} waits for room in the pools; enlarge them, or ask for less`;
  return usedBytes > 0.9 * bytes ? 'it is over 90 % full; expand it before writes fail' : undefined;
}

/** Whether the members of a namespace may see data without a claim, and bring it back. */
export function isOwnData(data: UnclaimedData, scope: Scope): boolean {
  return data.claim?.startsWith(`${scope.namespace}/`) === true && claimTimeOf(data) >= scope.since;
}

/** Leaves out places, sizes, and all that concerns other namespaces. */
export function backupsOfNamespace({ items, warnings }: BackupList, { namespace, since }: Scope): BackupList {
  const own = (texts: readonly string[] = []): string[] =>
    texts.filter((text) => /^(?:namespace |\S+, which has data of )?([a-z0-9-]+)[/:]/.exec(text)?.[1] === namespace);
  return {
    items: items
      .filter(({ createdAt }) => Date.parse(createdAt) >= since)
      .map(({ name, createdAt, missingVolumes, partialVolumes, namespaceProblems }) => ({
        name,
        createdAt,
        missingVolumes: own(missingVolumes),
        partialVolumes: own(partialVolumes),
        namespaceProblems: own(namespaceProblems),
        problems: [],
      })),
    warnings: warnings.length === 0 ? [] : ['some servers cannot list their backups'],
  };
}
