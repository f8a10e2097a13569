import { join } from 'node:path';
import { type ServerDirectory, storeUrl, someOf } from '#cluster';
import { formatBytes, groupBy, systemClock } from '#machinery';
import { type Problem } from '#servers-api';
import { type ServerStatus } from '#servers-api/operations';
import { findVolumeProblems } from '#volumes/replicated';
import { certificateProblems, quotaKey } from '../../machine/processes/server-status';
import { findDifferences } from '../../cluster/settings/differences';
import { poolPaths } from '../../machine/pool-paths';
import { findClaimProblems } from './claim-problems';
import { type ApiObjects, type Observations } from './observations';

export { type Problem };

export interface Findings {
  /** A lost majority is the first. */
  readonly problems: readonly Problem[];
  /** Prefixes of IDs that could not be checked. Earlier problems with such IDs may still exist. */
  readonly unchecked: readonly string[];
}

const QUOTA_WARNING = 0.8;
const EXPIRY_WARNING_MS = 14 * 24 * 3600_000;
const supervisorLog = 'journalctl -u nestor-server';

/** The next steps for the problems in a module's section. Other sections refer to the supervisor's log. */
const sectionSteps: Readonly<Record<string, string>> = {
  backup: 'run nestor server backup',
  'store-backup': 'run nestor server backup store there',
  clock: 'run timedatectl set-ntp true on each server',
  alerts: 'start the receiver, or give another URL with nestor server config set',
  settings: 'correct cluster.yaml there if necessary, and run systemctl restart nestor-server',
};
/** These sections describe the whole cluster, so it does not matter which server reports a problem. */
const sharedSections = new Set(['backup', 'alerts']);

const pressureSteps: Readonly<Record<string, string>> = {
  DiskPressure: 'run df -h and df -i there, and free space on the full disk',
  MemoryPressure: 'run kubectl top pods -A --sort-by memory, and limit or move the largest pods',
  PIDPressure: 'run ps -eo nlwp,pid,args --sort -nlwp there, and stop the pod with the most threads',
};

export function formatProblem({ summary, nextStep }: Problem): string {
  return `${summary.replace(/\.$/, '')}. Next: ${nextStep}`;
}

/** How to bring back the volumes of a machine that is no longer in the cluster. */
function adviseRestore(node: string): string {
  return `run nestor server backup restore <backup> --node ${node} --to-node <machine> --overwrite`;
}

/** Decides what is wrong, and what to do about it. It leaves out what merely follows from a store without a leader. */
export function findProblems(observations: Observations, directory: ServerDirectory): Findings {
  return new ProblemFinder(observations, directory).find();
}

class ProblemFinder {
  private readonly problems: Problem[] = [];
  private readonly unchecked: string[] = [];
  private readonly reports: readonly ServerStatus[];
  private readonly hasLeader: boolean;
  /** The names of the servers whose store is damaged. */
  private readonly damaged: readonly string[];

  constructor(
    private readonly seen: Observations,
    private readonly directory: ServerDirectory,
  ) {
    this.reports = seen.servers.filter((server): server is ServerStatus => !('error' in server));
    this.hasLeader = [...seen.members.values()].some(({ leader }) => leader !== 0n);
    this.damaged = this.reports
      .filter(({ sections }) => Object.values(sections).some(({ isStoreDamaged }) => isStoreDamaged))
      .map(({ name }) => name);
  }

  find(): Findings {
    const { servers, api } = this.seen;
    this.checkMajority();
    for (const server of servers) {
      if ('error' in server) this.addUnreachable(server.name, server.error);
      else this.checkServer(server);
    }
    this.checkSections();
    this.checkStore();
    if ('error' in api) {
      this.unchecked.push('nodes/', 'apis/', 'volumes/', 'certificates/');
      if (this.hasLeader) this.add('apis/core', `the API is unavailable: ${api.error}`, this.readLog('gateway'));
    } else {
      this.checkObjects(api);
      this.checkReplicatedVolumes(api);
      if (api.claims !== undefined) this.problems.push(...findClaimProblems(api.claims));
      this.checkTlsCertificates(api);
    }
    this.compareServers();
    return { problems: this.problems, unchecked: this.unchecked };
  }

  private add(id: string, summary: string, nextStep: string): void {
    this.problems.push({ id, summary: summary.replace(/\n\s*/g, ' '), nextStep });
  }

  private readLog(process: string): string {
    return `run tail ${join(this.directory.logs, process)}.log`;
  }

  private checkMajority(): void {
    if (this.hasLeader) return;
    const { servers, members } = this.seen;
    const count = `${members.size} of ${servers.length} members respond`;
    if (servers.length === 1 || 2 * members.size > servers.length)
      return this.add('store/majority', `the store has no leader: ${count}`, this.readLog('store'));
    const summary = `the store has lost its majority, so the API is unavailable: ${count}`;
    this.add('store/majority', summary, this.adviseMajority());
  }

  /** The next step when the store has lost its quorum. It is never `nestor server repair`, which needs a quorum. */
  private adviseMajority(): string {
    const { servers, members } = this.seen;
    const intact = servers.map(({ name }) => name).filter((name) => !this.damaged.includes(name));
    const responding = intact.filter((name) => this.reports.some((report) => report.name === name));
    const survivor = intact.find((name) => members.has(name)) ?? responding[0];
    const fromBackup = 'run nestor server recover --from-backup on one server, with the newest backup';
    if (intact.length === 0) return fromBackup;
    const recover = survivor === undefined ? fromBackup : `run nestor server recover on ${survivor}`;
    const canRegainMajority = 2 * intact.length > servers.length;
    if (!canRegainMajority && intact.every((name) => members.has(name))) return recover;
    return `start the servers that are down; if they are lost for good, ${recover}`;
  }

  private addUnreachable(name: string, error: string): void {
    const removal = this.hasLeader ? `; if it is lost for good, run nestor server remove ${name}` : '';
    this.unchecked.push(`servers/${name}/`, 'differences/');
    this.add(
      `unreachable/${name}`,
      `${name}: ${error}`,
      `run systemctl start nestor-server there; if its address has changed, run nestor server repair --address <ip> there${removal}`,
    );
  }

  private checkServer({ name: server, processes, certificate, time }: ServerStatus): void {
    for (const { name, problem, pid, restarts } of processes) {
      if (problem === undefined || (name === 'store' && this.damaged.includes(server))) continue;
      const [id, summary] = [`servers/${server}/${name}`, `${server}: ${name} is not ready: ${problem}`];
      const readLog = `${this.readLog(name)} there`;
      if (name === 'store' && !this.seen.members.has(server))
        this.add(id, summary, `${readLog}; if the store does not start, run nestor server repair there`);
      else if (this.hasLeader || (pid === undefined && restarts > 0)) this.add(id, summary, readLog);
      else this.unchecked.push(id);
    }
    for (const problem of certificateProblems(certificate, time))
      this.add(`servers/${server}/certificate`, `${server}: ${problem}`, `run ${supervisorLog} there`);
  }

  private checkSections(): void {
    const found = this.reports.flatMap(({ name: server, sections }) =>
      Object.entries(sections).flatMap(([section, { problems, isUnread, isStoreDamaged, nextStep }]) => {
        const prefix = sharedSections.has(section) ? `${section}/` : `servers/${server}/${section}/`;
        if (isUnread) this.unchecked.push(prefix);
        if (isUnread && !this.hasLeader) return [];
        const usualStep = nextStep ?? (isUnread ? undefined : sectionSteps[section]) ?? `run ${supervisorLog} there`;
        const needsMajority = isStoreDamaged && !this.hasLeader && this.seen.servers.length > 1;
        const step = needsMajority ? this.adviseMajority() : usualStep;
        return problems.map((text) => ({ id: prefix + stablePart(text), server, text, step }));
      }),
    );
    for (const same of groupBy(found, ({ id, text }) => `${id} ${text}`).values()) {
      const { id, text, step } = same[0]!;
      this.add(id, `${same.map(({ server }) => server).join(', ')}: ${text}`, step);
    }
  }

  private checkStore(): void {
    const { members, learners, servers } = this.seen;
    if ('error' in learners) {
      this.unchecked.push('store/');
      const summary = `cannot list the members of the store: ${learners.error}`;
      if (this.hasLeader) this.add('store/members', summary, 'run nestor store status');
    } else {
      for (const address of learners) {
        const step = `run nestor server join there again, or run nestor server remove ${address}`;
        this.add(`store/learners/${address}`, `${address} has not completed its join`, step);
      }
    }
    const isQuotaAlarm = (error: string): boolean => error.includes('alarm:NOSPACE');
    for (const [name, { errors }] of members) {
      const others = errors.filter((error) => !isQuotaAlarm(error)).join('; ');
      const step = 'run df -h there; if the disk is not full, run nestor server repair there';
      if (others !== '') this.add(`servers/${name}/member`, `${name}: its store member reports: ${others}`, step);
    }
    const size = Math.max(0, ...[...members.values()].map((member) => member.size));
    const quota = Math.min(...this.reports.map(({ storeQuotaBytes = Infinity }) => storeQuotaBytes));
    const alarmed = servers.find(({ name }) => members.get(name)?.errors.some(isQuotaAlarm));
    if (alarmed !== undefined) {
      const keys = join(this.directory.serverPki, 'gateway');
      const flags = `--endpoints ${storeUrl(alarmed.address)} --cacert ${keys}/ca.crt --cert ${keys}/client.crt --key ${keys}/client.key`;
      this.unchecked.push('store/quota');
      this.add(
        'store/alarm',
        `the store has reached its quota at ${formatBytes(size)}, and refuses writes`,
        `on each server, raise ${quotaKey} in cluster.yaml and run systemctl restart nestor-server; then run etcdctl ${flags} alarm disarm`,
      );
    } else if (size >= QUOTA_WARNING * quota) {
      this.add(
        'store/quota',
        `the store has ${formatBytes(size)}, and will refuse writes at its quota of ${formatBytes(quota)}`,
        `run nestor server config set ${quotaKey}=${2 * quota}`,
      );
    }
  }

  private checkObjects({ nodes, unavailableApis, volumes }: ApiObjects): void {
    for (const { name, address } of nodes.filter((node) => node.isUnreachable)) {
      const step = 'check that it runs, and that its port 10250 is open or it has joined with --behind-nat';
      this.add(`nodes/${name}/unreachable`, `${name} does not respond at ${address}, so logs and exec fail`, step);
    }
    for (const node of nodes) {
      const { name, ready, message, pressure, version, isFormerServer, isAwaited, tunnelProblem } = node;
      const why = `run nestor why node/${name}`;
      if (isFormerServer) {
        const step = `run nestor server repair there; if it is lost for good, run kubectl delete node ${name}`;
        this.unchecked.push(`nodes/${name}/`);
        this.add(`nodes/${name}/dropped`, `${name} has not rejoined since the recovery`, step);
      } else if (!ready) {
        this.unchecked.push(`nodes/${name}/`);
        // Deleting the Node is only right for a machine outside the store's membership: a worker, or a former server whose
        // Node came back with a restored backup.
        const step = this.seen.servers.some((server) => server.name === name)
          ? why
          : `start its machine, or ${why}; if it has left or is lost for good, run kubectl delete node ${name}`;
        const rejoin = `join a machine with --node-name ${name}; if none is to take its place, run kubectl delete node ${name}`;
        this.add(`nodes/${name}/Ready`, `the node ${name} is not ready: ${message}`, isAwaited ? rejoin : step);
      } else if (tunnelProblem !== undefined) {
        this.add(`nodes/${name}/WireGuard`, `WireGuard on ${name}: ${tunnelProblem}`, 'run wg show there');
      }
      if (ready && node.hostProblem !== undefined) this.add(`nodes/${name}/host`, `${name}: ${node.hostProblem}`, why);
      for (const type of pressure)
        this.add(`nodes/${name}/${type}`, `the node ${name} has ${type}, and evicts pods`, pressureSteps[type] ?? why);
      if (version === undefined || this.reports.length === 0) continue;
      if (this.reports.some((server) => server.version === version)) continue;
      const step = 'install the newer version on all machines, and run nestor upgrade';
      this.add(`nodes/${name}/version`, `the worker ${name} runs version ${version}, unlike the servers`, step);
    }
    const stranded = volumes.filter(
      ({ node, isBound, isReplicated }) => isBound && !isReplicated && !nodes.some(({ name }) => name === node),
    );
    for (const [node, some] of groupBy(stranded, (volume) => volume.node)) {
      const summary = `${node} is not in the cluster, but has the volumes of ${someOf(some.map(({ claim = '' }) => claim))}`;
      this.add(`nodes/${node}/volumes`, summary, `delete the claims, or ${adviseRestore(node)}`);
    }
    for (const { name, message } of unavailableApis)
      this.add(`apis/${name}`, `the API ${name} is unavailable: ${message}`, `run nestor why apiservice/${name}`);
  }

  private checkReplicatedVolumes({ nodes, replicatedVolumes = [], pools = [], malformed = [] }: ApiObjects): void {
    for (const { kind, name, reason } of malformed)
      this.add(
        `volumes/${name}/malformed`,
        `the ${kind} ${name} is malformed, and Nestor ignores it: ${reason}`,
        `correct it with kubectl edit ${kind.toLowerCase()} ${name}`,
      );
    const isReady = (node: string): boolean => nodes.some(({ name, ready }) => name === node && ready);
    for (const volume of replicatedVolumes) {
      for (const problem of findVolumeProblems(volume, isReady, systemClock.now(), this.seen.lineage))
        this.add(
          `volumes/${volume.metadata.name}/${problem.reason}`,
          `the volume of ${volume.spec.claim}: ${problem.summary}`,
          problem.nextStep,
        );
    }
    for (const {
      metadata: { name = '' } = {},
      status: { error, risk, unknownVolumes, unknownCopies = [] },
    } of pools) {
      if (!isReady(name)) continue;
      const { data, volumes } = poolPaths(this.directory);
      if (error !== undefined)
        this.add(
          `nodes/${name}/pool`,
          `${name}: its pool of replicated volumes: ${error}`,
          `run df -h ${data} and dmesg there; nestor server config set replicatedVolumes=<size> enlarges pools`,
        );
      if (risk !== undefined)
        this.add(
          `nodes/${name}/pool-file`,
          `${name}: a full disk would make its pool read-only, because ${risk}`,
          `replace the pool's file, as "The pool's file" in docs/reference/replicated-volumes.md describes`,
        );
      const undescribed = unknownVolumes.filter((one) => !unknownCopies.some(({ volume }) => volume === one));
      if (undescribed.length > 0)
        this.add(
          `nodes/${name}/unknown-volumes`,
          `${name}: its pool has subvolumes that it has no record of: ${someOf(undescribed)}`,
          `run nestor upgrade if it has an older version; otherwise run mv ${volumes}/${undescribed[0]} ${data}/ there, which keeps the files`,
        );
    }
  }

  private checkTlsCertificates({ certificates = [] }: ApiObjects): void {
    const now = systemClock.now();
    for (const { spec, status } of certificates) {
      const { certificate, problem } = status;
      if (certificate === undefined) continue;
      const [renewAt, notAfter] = [Date.parse(certificate.renewAt), Date.parse(certificate.notAfter)];
      const overdueAt = Math.max((renewAt + notAfter) / 2, notAfter - EXPIRY_WARNING_MS);
      if (now < (problem === undefined ? overdueAt : renewAt)) continue;
      const secret = `${spec.namespace}/${spec.secretName}`;
      const id = `certificates/${secret}`;
      const expiry = `the certificate in the Secret ${secret} ${now < notAfter ? 'expires' : 'expired'} at ${certificate.notAfter}`;
      if (certificate.isForeign) this.add(id, expiry, 'renew it at its issuer; Nestor does not manage this Secret');
      else if (problem !== undefined)
        this.add(id, `${expiry}, and its renewal fails: ${problem}`, `run nestor why -n ${spec.namespace}`);
      else
        this.add(
          id,
          expiry,
          `${this.readLog('ingress')}; if ACME is off for good, run kubectl delete acmecertificates --all`,
        );
    }
  }

  private compareServers(): void {
    const versions = [...new Set(this.reports.map(({ version }) => version))];
    const summary = `the servers run different versions (${versions.join(', ')})`;
    if (versions.length > 1) this.add('differences/version', summary, 'run nestor upgrade');
    this.problems.push(...findDifferences(this.reports).problems);
  }
}

/** Times, counts, the server of the last attempt and the error after the colon may change while a problem lasts. */
function stablePart(text: string): string {
  return text.split(': ')[0]!.replace(/\S*\d\S*|(?<= on )\S+/g, '#');
}
