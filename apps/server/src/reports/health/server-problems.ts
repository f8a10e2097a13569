import { type ProcessName } from '#cluster';
import { clusterRef, componentRef, createProblem, machineRef, type Problem, quote } from '#diagnosis';
import { type ProcessStatus, type ServerStatus, type StatusSection } from '#servers-api/operations';
import { findDifferences } from '../../cluster/settings/differences';
import { findCertificateProblems } from '../../machine/processes/server-status';
import { type ClusterFacts } from './cluster-facts';
import { type Finding, type Findings } from './findings';
import { listVersions } from './observations';
import { isStoreFull } from './store-problems';

/** These sections describe the whole cluster, so it does not matter which server reports a problem. */
const sharedSections = new Set(['backup', 'alerts']);
/** One ready replica of these serves the whole cluster. Without any, the cluster has an outage. */
const sharedProcesses: readonly ProcessName[] = ['controllers', 'dns', 'nats'];

/** The problems of each server: its silence, or what it says about its processes and its modules. */
export function findServerProblems(facts: ClusterFacts): Findings {
  const finder = new ServerProblemFinder(facts);
  for (const server of facts.seen.servers) {
    if ('error' in server) finder.addUnreachable(server.name, server.error);
    else finder.checkServer(server);
  }
  return { found: [...finder.found].map(([key, problem]) => ({ key, problem })), unchecked: finder.unchecked };
}

class ServerProblemFinder {
  /** By key. */
  readonly found = new Map<string, Problem>();
  readonly unchecked: string[] = [];
  /** Without a leader or with a full store, most processes and tasks fail, and that says nothing about them. */
  private readonly isStoreWritable: boolean;

  constructor(private readonly facts: ClusterFacts) {
    this.isStoreWritable = facts.hasLeader && !isStoreFull(facts);
  }

  addUnreachable(machine: string, error: string): void {
    const { hasLeader, seen } = this.facts;
    const canRemove = hasLeader && machine !== seen.self && !this.facts.isSelfOutside();
    const lostServer = canRemove ? machine : undefined;
    const details = { evidence: quote('error', error) };
    this.unchecked.push(`servers/${machine}/`, 'differences/');
    if (seen.rollingRestart?.server === machine)
      return void this.found.set(
        `unreachable/${machine}`,
        createProblem('server-restarting', machineRef(machine), {}, details),
      );
    this.found.set(
      `unreachable/${machine}`,
      createProblem('server-unreachable', machineRef(machine), { machine, lostServer }, details),
    );
  }

  checkServer(server: ServerStatus): void {
    const { name: machine, certificate, time } = server;
    for (const process of server.processes) this.checkProcess(machine, process);
    for (const problem of findCertificateProblems(machine, certificate, time))
      this.found.set(`servers/${machine}/certificate`, problem);
    for (const [name, section] of Object.entries(server.sections)) this.checkSection(machine, name, section);
  }

  private checkProcess(machine: string, { name, problem: reason, pid, restarts, isStarting }: ProcessStatus): void {
    const { facts } = this;
    if (reason === undefined || (name === 'store' && facts.damaged.includes(machine))) return;
    const key = `servers/${machine}/${name}`;
    const hasExited = pid === undefined && restarts > 0;
    const isStoreSilent = name === 'store' && !facts.seen.members.has(machine);
    if (!this.isStoreWritable && !hasExited && !isStoreSilent) return void this.unchecked.push(key);
    if (isStarting)
      return void this.found.set(key, createProblem('process-starting', machineRef(machine), { process: name }));
    const log = facts.describeLog(name, machine);
    const isReadyOn = ({ processes }: ServerStatus): boolean =>
      processes.some((process) => process.name === name && process.problem === undefined);
    const problem =
      sharedProcesses.includes(name) && !facts.reports.some(isReadyOn)
        ? createProblem('component-down', componentRef(name), log, {
            evidence: quote('error', `${machine}: ${reason}`),
          })
        : createProblem(
            'process-not-ready',
            machineRef(machine),
            { ...log, process: name },
            { evidence: quote('error', reason) },
          );
    this.found.set(key, problem);
  }

  private checkSection(machine: string, name: string, section: StatusSection): void {
    const prefix = sharedSections.has(name) ? `${name}/` : `servers/${machine}/${name}/`;
    const isConsequence = !this.isStoreWritable && (section.isUnread || name === 'tasks');
    if (section.isUnread || isConsequence) this.unchecked.push(prefix);
    if (isConsequence) return;
    for (const problem of section.causes ?? readOlderProblems(machine, section)) {
      const { process, task, key: setting } = problem.params;
      const key = prefix + [problem.id, problem.object.name, process ?? task ?? setting ?? []].flat().join('/');
      // A supervisor that has just started reports its store member as a Raft learner until it has read the member list.
      if (problem.id === 'server-not-voting' && this.facts.isStarting(machine)) {
        this.unchecked.push(key);
        continue;
      }
      // A repair needs a majority. The problem of the lost majority has the steps that work.
      const needsMajority =
        problem.id === 'store-damaged' && !this.facts.hasLeader && this.facts.seen.servers.length > 1;
      if (!this.found.has(key)) this.found.set(key, needsMajority ? { ...problem, steps: [] } : problem);
    }
  }
}

/** A server before version 0.4.0 reports sentences. */
function readOlderProblems(machine: string, { problems, nextStep, isStoreDamaged }: StatusSection): Problem[] {
  if (problems.length === 0) return [];
  const evidence = quote('error', ...problems, nextStep && `next: ${nextStep}`);
  const subject = machineRef(machine);
  if (isStoreDamaged) return [createProblem('store-damaged', subject, { repairedServer: machine }, { evidence })];
  return [createProblem('older-server-reports', subject, { machine }, { evidence })];
}

/** Versions and settings that differ between the machines. */
export function findDifferenceProblems({ reports, seen }: ClusterFacts): Findings {
  if (seen.rollingRestart !== undefined) {
    const params = { machine: seen.rollingRestart.from };
    const problem = createProblem('rolling-restart-running', clusterRef('settings'), params);
    return { found: [{ key: 'differences/running', problem }], unchecked: ['differences/'] };
  }
  const running = listVersions(seen);
  const versions = new Set(running.map(({ version }) => version));
  const found = findDifferences(reports).problems.map((problem): Finding => ({
    key: `differences/${problem.params['key'] ?? 'unfinished'}`,
    problem,
  }));
  if (versions.size <= 1) return { found, unchecked: [] };
  const machines = running.map(({ name, version }) => `${name}: ${version}`);
  const details = { severity: 'warning', evidence: quote('status', machines.join(', ')) } as const;
  const problem = createProblem(
    'versions-differ',
    clusterRef('version'),
    { versions: [...versions].join(', ') },
    details,
  );
  return { found: [{ key: 'differences/version', problem }, ...found], unchecked: [] };
}
