import { Inject, Injectable } from '@nestjs/common';
import { type Node, resources } from '#api';
import { type ObjectClient } from '#client';
import { asAdministrator, readKnownServers } from '#cluster';
import { formatProblemLine } from '#diagnosis';
import {
  type DeepReadonly,
  isConditionTrue,
  objectKey,
  scaleTimeout,
  Semaphore,
  SharedRead,
  systemClock,
  unlessAborted,
} from '#machinery';
import { type Caller, type ServerList, type VolumeList } from '#servers-api';
import { type DisksReport, operations } from '#servers-api/operations';
import { type Logger } from '#telemetry';
import { lineageOf } from '#volumes/replicated';
import { type BackupDetails } from '../../backups/backup-state';
import { listOnServers } from '../../backups/list-on-servers';
import { isInHistory, readOrigin } from '../../backups/restore-origin';
import { type ClusterStatus, findRisks, summarizeCluster } from '../health/cluster-status';
import { toText } from '../health/findings';
import { observeCluster } from '../health/observations';
import { findProblems } from '../health/problems';
import { LocalServer, LOGGER } from '../../machine/local-server';
import { ServerStore } from '../../machine/server-store';
import { askServer } from '../../machine/supervisor-client';
import { readClaimFacts } from '../../volumes/unclaimed/read-claim-facts';
import { findUnclaimedData } from '../../volumes/unclaimed/unclaimed-data';
import { describeMachines, describeVolumes, type DiskReports, findNextCertificate, type Scope } from './views';

const KEEP_MS = 1_000;
const DISKS_MS = scaleTimeout(5_000);
const PARALLEL_MACHINES = 32;

/** Collects the lists of the servers' API from all machines. */
@Injectable()
export class ReportsService {
  readonly servers = new SharedRead(0, () => this.readServers());
  readonly volumes = new SharedRead(KEEP_MS, () => this.readVolumes());
  readonly backups = new SharedRead(KEEP_MS, async () => {
    const { items, warnings } = await listOnServers(this.local);
    const origin = await this.store.use((store) => readOrigin(store, this.local));
    return { items: items.filter((backup) => isInHistory(backup, this.local.cluster.name, origin)), warnings };
  });
  readonly problems = new SharedRead(0, async () => {
    const { found } = findProblems(await this.observations.get(), this.local.directory);
    return found.map(({ problem }) => problem);
  });
  private readonly observations = new SharedRead(KEEP_MS, () => observeCluster(this.local.directory));
  private readonly disks = new SharedRead(KEEP_MS, () => this.withApi((client) => this.readDisks(client)));
  private readonly risks = new SharedRead(10 * KEEP_MS, () => findRisks(this.local.directory));
  private readonly namespaces = new SharedRead(KEEP_MS, () => this.withApi((api) => api.list(resources.namespaces)));

  constructor(
    private readonly local: LocalServer,
    private readonly store: ServerStore,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  async readScope({ namespace, isClusterWide }: Caller): Promise<Scope> {
    if (isClusterWide) return { namespace, since: 0 };
    const { metadata } = (await this.namespaces.get()).items.find((one) => objectKey(one).name === namespace) ?? {};
    return { namespace, since: Date.parse(metadata?.creationTimestamp ?? '') || Infinity };
  }

  /** Call it when an action has changed something. */
  expire(): void {
    for (const list of [this.observations, this.servers, this.volumes, this.backups, this.namespaces]) list.expire();
  }

  private async readServers(): Promise<ServerList & { readonly status: ClusterStatus }> {
    const { directory } = this.local;
    // The observations say why the API fails. The gateway can still authorize this request then.
    const reading = unlessAborted(AbortSignal.timeout(2 * DISKS_MS), () => this.disks.get()).catch(() => new Map());
    const [seen, disks, risks] = await Promise.all([this.observations.get(), reading, this.risks.get()]);
    const findings = findProblems(seen, directory);
    const status = summarizeCluster(seen, findings, risks);
    // Viewers could guess a password from the digest of its setting.
    const servers = status.servers.map((server) => {
      if ('error' in server) return server;
      const { lines = [], problems: own = [] } = server.sections['settings'] ?? {};
      return { ...server, sections: { ...server.sections, settings: { lines, problems: own } } };
    });
    const reports = seen.servers.filter((server) => 'sections' in server);
    const notes = reports.flatMap(({ sections }) =>
      ['backup', 'alerts'].flatMap((name) => sections[name]?.lines ?? []),
    );
    const [backups] = reports.flatMap(
      ({ sections }) => (sections['backup']?.details as BackupDetails | undefined) ?? [],
    );
    return {
      items: describeMachines(seen, disks),
      causes: findings.found.map(({ problem }) => problem),
      problems: findings.found.map(toText),
      notes: [...new Set(notes), ...(status.risks ?? []).map((risk) => formatProblemLine(risk))],
      nextBackupAt: backups?.nextAt,
      isBackupOnOwnDisk: backups?.isOnOwnDisk,
      hasAlerts: this.local.config.options.alertUrlFile !== undefined,
      nextCertificate: findNextCertificate(seen),
      status: { ...status, servers },
    };
  }

  private async readVolumes(): Promise<VolumeList> {
    const [facts, disks] = await Promise.all([this.withApi(readClaimFacts), this.disks.get()]);
    return {
      items: describeVolumes(facts, disks, systemClock.now(), lineageOf(this.local.self.recoveries?.at(-1))),
      unclaimed: findUnclaimedData(facts),
      retentionMs: this.local.config.options.deletedVolumeRetention,
    };
  }

  /** A machine that does not respond in time has no entry. */
  private async readDisks(client: ObjectClient): Promise<DiskReports> {
    const nodes = (await client.list(resources.nodes)).items.filter(({ status }) => isConditionTrue(status, 'Ready'));
    const [slots, deadline] = [new Semaphore(PARALLEL_MACHINES), AbortSignal.timeout(DISKS_MS)];
    const reports = new Map<string, DisksReport>();
    const add = (node: DeepReadonly<Node>): Promise<unknown> =>
      this.askMachine(client, node, AbortSignal.any([deadline])).then(
        (report) => reports.set(objectKey(node).name, report),
        (err: unknown) => this.logger.debug({ err }, `cannot read the disks of ${objectKey(node).name}`),
      );
    await Promise.all(nodes.map((node) => slots.run(() => add(node))));
    return reports;
  }

  private async askMachine(client: ObjectClient, node: DeepReadonly<Node>, signal: AbortSignal): Promise<DisksReport> {
    const { directory, self } = this.local;
    const { name } = objectKey(node);
    const server = readKnownServers(directory, self).find((one) => one.name === name);
    const { address = name } = server ?? node.status?.addresses?.find(({ type }) => type === 'InternalIP') ?? {};
    const options = { signal, timeoutMs: 3_000, worker: server ? undefined : name };
    return askServer(directory, address, operations.disks.report, {}, options).catch(async () => {
      // Kubelets, older versions and workers without `--backups` report only the totals.
      const path = `/api/v1/nodes/${name}/proxy/stats/summary`;
      const summary: unknown = await unlessAborted(signal, () => client.raw({ method: 'GET', path }));
      const { fs } = (summary as { node: { fs: Record<'capacityBytes' | 'availableBytes', number> } }).node;
      return { disks: [{ name: 'data', bytes: fs.capacityBytes, usedBytes: fs.capacityBytes - fs.availableBytes }] };
    });
  }

  private withApi<T>(use: (client: ObjectClient) => Promise<T>): Promise<T> {
    return asAdministrator({ dataDir: this.local.directory.root }, use);
  }
}
