import { basename, join } from 'node:path';
import { formatCommand, type Problem, type ProblemId, type Step, type StepId } from '#diagnosis';
import { type BackupSummary } from '#servers-api';
import { snapshotCopies } from '#volumes/replicated';
import { ServersLab } from '../servers-lab';
import { type Command } from '../../standalone/simulation/steps';
import { CLAIM } from './database';
import { type Result } from './machines';
import { localCommands, refusable, type Verdict } from './prediction';
import { type RealCluster } from './real-cluster';

const OUT_OF_SERVICE = 'node.kubernetes.io/out-of-service';

/** The steps whose commands need nothing before or after them. */
const plainSteps: readonly StepId[] = [
  'recover-cluster',
  'recover-from-backup',
  'remove-server',
  'fill-node-volumes',
  'delete-node',
  'promote-standby',
  'roll-back-volume',
  'accept-loss',
  'delete-snapshot',
  'adopt-volume',
  'adopt-volume-as',
  'discard-volume',
];

type Remedy = () => Promise<unknown>;

/** A command whose plan has been checked with `--dry-run`. */
export interface Prepared {
  readonly verdict: Verdict;
  readonly host?: string;
  readonly run?: Remedy;
}

/** Types the commands of a sequence, and those that `nestor status` prints. Notes in the ledger what each of them has asked for. */
export class RealAdministrator {
  private backup?: { readonly file: string; readonly time: number; readonly servers: readonly string[] };
  /** When each machine last began to join or to rejoin. */
  private readonly rejoinedAt = new Map<string, number>();

  constructor(
    private readonly cluster: RealCluster,
    private readonly log: (line: string) => void,
  ) {}

  /** Chooses the machine as `Administrator.run` does. Changes nothing. */
  async prepare(command: Exclude<Command, 'advice'>, target: string | undefined, choice: number): Promise<Prepared> {
    const { cluster } = this;
    if (command === 'restore') return { verdict: 'done', run: () => this.restore(target, choice % 2 === 1) };
    // `online` may still list a machine that the previous step has powered off.
    const online = cluster.online.filter(cluster.machines.isOn);
    const host = pick(localCommands.includes(command) ? cluster.usable : online, target, choice);
    if (host === undefined || (command === 'remove' && target === undefined)) return { verdict: 'skipped' };
    if (!refusable.includes(command))
      return { verdict: 'done', host, run: () => this.runUnplanned(command, host, target) };
    let line = this.commandLine(command, target, choice);
    let plan = await cluster.machines.attempt(host, `${line} --dry-run`);
    if (command === 'leave' && !plan.isSuccess && plan.output.includes('--delete-volumes') && choice % 3 !== 2) {
      line += ' --delete-volumes';
      plan = await cluster.machines.attempt(host, `${line} --dry-run`);
    }
    if (plan.isSuccess) return { verdict: 'done', host, run: () => this.type(host, line) };
    this.log(`${host}: ${line} --dry-run: ${plan.output.trim()}`);
    return { verdict: 'refused' };
  }

  /** The alternatives that a problem in the status on this host offers: those of its text, and then its steps. */
  read(host: string, problem: Problem): Remedy[] {
    const ofSteps = problem.steps.flatMap((step) => this.findRemedy(host, problem, step) ?? []);
    return [...this.listManualRemedies(host, problem), ...ofSteps];
  }

  /** What the text of a problem advises before its commands: to bring machines back, or to free space. */
  private listManualRemedies(host: string, { id, object, params, evidence }: Problem): Remedy[] {
    const { cluster } = this;
    if (id === 'store-majority-lost' || id === 'store-no-leader') return [() => this.bringBack(cluster.hosts)];
    if (id === 'server-unreachable') return [() => this.bringBack([object.name])];
    if (id === 'pool-failing') return [() => cluster.machines.inject('free', [object.name])];
    if (id === 'volume-needs-more-servers') return [() => this.addServer(host)];
    const absentMachines: Partial<Record<ProblemId, string | number>> = {
      'restore-unfinished': params['machines'],
      'machine-awaited': params['machine'],
      'volumes-stranded': params['machine'],
      'volume-primary-lost': params['primary'],
      'volume-only-snapshot-left': params['primary'],
      'volume-no-copy-available': params['machines'],
      'volume-writes-lost': params['machine'],
      'claim-superseded': evidence[1]?.text,
    };
    const names = String(absentMachines[id]).match(/host\d/g) ?? [];
    return names.map((name) => () => this.addServer(host, name));
  }

  /** Undefined for a step that only inspects, or that a manual remedy covers. */
  private findRemedy(host: string, { params }: Problem, { id, command, machine = host }: Step): Remedy | undefined {
    // `takeBackup` has moved the backup off the server, so the path in the step does not exist.
    const backup = params['backup'] ?? params['storeBackup'];
    const line = formatCommand(command.map((word) => (word === backup ? '<backup>' : word)));
    if (id === 'repair-server' || id === 'repair-server-from') return () => this.repair(machine, line, host);
    if (id === 'restore-claim' || id === 'restore-node-volumes') return () => this.typeWithoutPod(host, line);
    if (id === 'take-backup') return () => this.takeBackup(host);
    if (id === 'enlarge-pools') return () => this.cluster.machines.inject('free', this.cluster.hosts);
    return plainSteps.includes(id) ? () => this.type(machine, line) : undefined;
  }

  /** Runs one command of Nestor or kubectl, and answers its question with yes. */
  async type(host: string, typed: string): Promise<Result> {
    const { cluster } = this;
    const { ledger } = cluster;
    const line = typed.replace('<backup>', this.backup?.file ?? 'no-backup');
    const [startedAt, servedAt] = [Date.now(), cluster.servedAt.get(host) ?? 0];
    const named = await this.findNamedRows(host, line);
    if (/server (repair|join)/.test(line)) this.rejoinedAt.set(host, startedAt);
    const result = await cluster.machines.attempt(host, `exec ${line} <<END\nyes\nEND`);
    const [endedAt, { output }] = [Date.now(), result];
    this.log(`${host}: ${line}: ${result.isSuccess ? 'done' : `failed: ${output.trim()}`}`);
    // A command that is killed, or that gives up waiting, may still take effect.
    ledger.release(named);
    // The pod keeps writing while `leave` runs, and `--delete-volumes` covers those rows too.
    if (line.includes('--delete-volumes'))
      ledger.release(
        cluster.database.acknowledged().flatMap((row) => (row.host === host && row.time > startedAt ? row.id : [])),
      );
    const [, after] = /Writes after (\S+) may be missing/.exec(output) ?? [];
    if (after !== undefined) ledger.acceptLoss(Date.parse(after), endedAt);
    if (output.includes('Roll back?')) ledger.acceptLoss(0, endedAt);
    if (result.isSuccess && /backup restore|volume adopt \S+$/.test(line)) ledger.acceptLoss(0, endedAt);
    if (result.isSuccess && /backup restore|accept-loss/.test(line)) ledger.noticeLosses();
    if (line.includes('server recover') && output.includes('What may be lost')) {
      const knownUntil = line.includes('--from-backup') ? this.backup!.time : servedAt;
      for (const other of cluster.hosts) this.rejoinedAt.delete(other);
      ledger.acceptRecovery(
        host,
        startedAt,
        (row) => row.podStart > knownUntil && row.podStart < (this.rejoinedAt.get(row.host) ?? Infinity),
      );
    }
    return result;
  }

  /** Copies the backup off the machine. An incomplete one does not replace the previous one. */
  async takeBackup(host: string): Promise<void> {
    const { lab, hosts } = this.cluster;
    const time = Date.now();
    const { isSuccess, output } = await this.type(host, 'nestor server backup -o json');
    if (!isSuccess) return;
    const { url, volumes } = JSON.parse(output) as BackupSummary;
    if (volumes === 0) return;
    await lab.sh(host, `mv ${url} ${lab.directory}`);
    const members = (await lab.status(host)).servers.map(({ name }) => name);
    const servers = hosts.filter((one) => members.includes(one));
    this.backup = { file: join(lab.directory, basename(url)), time, servers };
  }

  async uncordon(host: string): Promise<void> {
    for (const { metadata, spec } of this.cluster.nodes) {
      if (spec?.unschedulable) await this.type(host, `kubectl uncordon ${metadata!.name}`);
      if (spec?.taints?.some(({ key }) => key === OUT_OF_SERVICE))
        await this.type(host, `kubectl taint node ${metadata!.name} ${OUT_OF_SERVICE}-`);
    }
  }

  private commandLine(command: Command, target: string | undefined, choice: number): string {
    if (command === 'recoverFromBackup') return `nestor server recover --from-backup ${this.backup!.file}`;
    if (command === 'leave') return `nestor server leave --timeout 60s${choice % 4 === 3 ? ' --force' : ''}`;
    if (command === 'remove') return `nestor server remove ${target}`;
    if (command === 'promote') return `nestor volume promote ${CLAIM}`;
    if (command !== 'rollback') return `nestor server ${command}`;
    // The model begins at a full hour, so it has no hourly snapshots.
    const { volume } = this.cluster;
    const all = (volume ? snapshotCopies(volume) : []).filter(({ kind }) => kind !== 'history');
    return `nestor volume rollback ${CLAIM} ${all[choice % all.length]?.name ?? 'none'}`;
  }

  private async runUnplanned(command: Command, host: string, target: string | undefined): Promise<void> {
    const { cluster } = this;
    const empty = cluster.hosts.find((one) => cluster.machines.isOn(one) && !cluster.usable.includes(one));
    if (command === 'backup') await this.takeBackup(host);
    if (command === 'restoreClaim')
      await this.typeWithoutPod(host, `nestor server backup restore <backup> --claim ${CLAIM} --overwrite`);
    if (command === 'join' && empty) await this.join(empty, host);
    if (command === 'snapshot') await this.type(host, `nestor volume snapshot ${CLAIM}`);
    if (command === 'uncordon') await this.uncordon(host);
    if (command === 'migrate' && cluster.volume === undefined)
      await this.typeWithoutPod(host, `nestor volume migrate ${CLAIM}`);
    if (target === undefined) return;
    if (command === 'drain') await this.type(host, `kubectl drain ${target} --ignore-daemonsets --timeout 30s`);
    if (command === 'taint') await this.type(host, `kubectl taint node ${target} ${OUT_OF_SERVICE}=failed:NoExecute`);
  }

  /** For the commands that refuse a claim while a pod uses it. A pod on a lost machine never ends by itself. */
  private async typeWithoutPod(host: string, line: string): Promise<void> {
    await this.type(host, 'kubectl scale statefulset postgres --replicas 0');
    const { isSuccess } = await this.type(host, 'kubectl wait pod/postgres-0 --for delete --timeout 30s');
    if (!isSuccess && line.includes('backup restore')) await this.type(host, 'kubectl delete pod postgres-0 --force');
    await this.type(host, line);
    await this.type(host, 'kubectl scale statefulset postgres --replicas 1');
  }

  /** The rows in the data that a command line names for deletion. */
  private async findNamedRows(host: string, line: string): Promise<string[]> {
    const { database, volumes, machines } = this.cluster;
    if (line.includes('--delete-volumes')) return [...(await database.onDisk(host))];
    if (line.includes('volume discard')) return database.acknowledged().map(({ id }) => id);
    const [, name] = /delete-snapshot \S+ (\S+)/.exec(line) ?? [];
    const copies = volumes.flatMap(snapshotCopies).filter((copy) => copy.name === name);
    // A machine that is off deletes its copy later.
    const rowsOf = async (node: string, snapshot: string): Promise<string[]> =>
      machines.isOn(node)
        ? [...(await database.onDisk(node, snapshot))]
        : database.acknowledged().flatMap((row) => (row.host === node ? row.id : []));
    return (await Promise.all(copies.map(({ node, snapshot }) => rowsOf(node, snapshot)))).flat();
  }

  private async bringBack(hosts: readonly string[]): Promise<void> {
    await this.cluster.machines.inject('mend', []);
    await this.cluster.machines.inject('powerOn', hosts);
  }

  private async join(host: string, client: string): Promise<Result | undefined> {
    const [token] = /nestor1:\S+/.exec((await this.type(client, 'nestor server token')).output) ?? [];
    return token === undefined ? undefined : this.type(host, `nestor server join ${token}`);
  }

  /** Follows the error messages: if the machine has left the cluster, joins it again, and deletes a stale Node that blocks the join. */
  private async repair(host: string, line: string, client: string): Promise<void> {
    const { output } = await this.type(host, line);
    if (!/there is no server .*nestor server join/.test(output)) return;
    const joined = await this.join(host, client);
    if (!joined?.output.includes(`the cluster has a node ${host}; delete it with kubectl`)) return;
    await this.type(client, `kubectl delete node ${host}`);
    await this.join(host, client);
  }

  /** Starts a machine, and joins it unless it is a server. One that still has the files of a former server is repaired instead. */
  private async addServer(client: string, wanted?: string): Promise<void> {
    const { cluster } = this;
    const members = (await cluster.lab.status(client)).servers.map(({ name }) => name);
    const host = wanted ?? cluster.hosts.find((one) => !members.includes(one));
    if (host === undefined) return;
    await this.bringBack([host]);
    if (members.includes(host)) return;
    if (cluster.machines.identity(host) === undefined) await this.join(host, client);
    else await this.type(host, `nestor server repair --from ${ServersLab.ipOf(client)}`);
  }

  /** Wipes all machines, and restores the cluster on `target`. If the backup does not list `target` as a server, the backup's first server is used, as in the simulation. */
  private async restore(target: string | undefined, isAlone: boolean): Promise<void> {
    const { machines, ledger, database, hosts } = this.cluster;
    const { file, time, servers } = this.backup!;
    const first = servers.find((one) => one === (target ?? hosts[0])) ?? servers[0]!;
    await machines.inject('mend', []);
    await Promise.all(hosts.map((host) => machines.reinstall(host)));
    ledger.release(database.acknowledged().map(({ id }) => id));
    ledger.acceptLoss(time, Date.now());
    const flags = `--address ${ServersLab.ipOf(first)} --node-name ${first}${isAlone ? ' --alone' : ''}`;
    await this.type(first, `nestor server restore ${file} ${flags}`);
  }
}

/** The target if it is one of the hosts, and otherwise any of them. */
export function pick(hosts: readonly string[], target: string | undefined, choice: number): string | undefined {
  return hosts.find((host) => host === target) ?? hosts[choice % hosts.length];
}
