import { resources } from '#api';
import { type ObjectClient } from '#client';
import { asAdministrator, readCredentials } from '#cluster';
import { errorMessage, hasReason, UserError } from '#machinery';
import { type PlanFlags } from '#plans';
import {
  type ActionOptions,
  type Snapshot,
  type VolumeAction,
  type VolumeList,
  type VolumeSummary,
} from '#servers-api';
import { ServersClient } from '#servers-api/client';
import { replicatedVolumes } from '#volumes/replicated';
import { parseClaim } from '../objects/claim-name';
import { findVolume } from '../objects/claims';
import { ClaimSnapshots } from './claim-snapshots';
import { VolumeOperations } from './volume-operations';

/** What the commands need beyond the rights of a team's member. */
const clusterWideRights = [
  { verb: 'patch', group: replicatedVolumes.group, resource: replicatedVolumes.plural },
  { verb: 'list', group: '', resource: 'persistentvolumes' },
  { verb: 'list', group: '', resource: 'nodes' },
];

/**
 * All commands of `nestor volume`, for any user. Volumes belong to no namespace, so a team's member may not read or change them.
 * A server then does the work for them, if its API offers the command.
 */
export class VolumeCommands extends VolumeOperations {
  private readonly snapshots = new ClaimSnapshots(this.dialog, this.cluster);

  /** Chooses its way before it writes. A later 403, such as a quota's, is the command's result, and starts nothing on a server. */
  async act(type: VolumeAction, claim: string, flags: ActionOptions & PlanFlags): Promise<void> {
    if (this.isSelectedByKubeconfig() && !(await asAdministrator(this.cluster, mayChangeVolumes))) {
      const { servers, namespace } = await this.connectToServers();
      return servers.run(this.dialog, { type, ...parseClaim(claim, namespace), options: flags }, flags);
    }
    await this.requireOneMeaning(claim);
    const { snapshots } = this;
    const { snapshot = '', as } = flags;
    const actions: Record<VolumeAction, () => Promise<void>> = {
      'volumes/snapshot': () => snapshots.take(claim, as),
      'volumes/delete-snapshot': () => snapshots.delete(claim, snapshot, flags),
      'volumes/restore': () => snapshots.restore(claim, snapshot, as ?? ''),
      'volumes/rollback': () => this.rollBack(claim, snapshot, flags),
      'volumes/promote': () => this.promote(claim, flags),
      'volumes/accept-loss': () => this.acceptLoss(claim, flags),
      'volumes/undelete': () => this.undelete(claim, flags),
    };
    return actions[type]();
  }

  override async migrate(...[claim, options]: Parameters<VolumeOperations['migrate']>): Promise<void> {
    await this.requireOneMeaning(claim);
    return super.migrate(claim, options);
  }

  override async adopt(...[volume, options]: Parameters<VolumeOperations['adopt']>): Promise<void> {
    if (options.as !== undefined) await this.requireOneMeaning(options.as);
    return super.adopt(volume, options);
  }

  override list(): ReturnType<VolumeOperations['list']> {
    const direct = super.list().then(async (list) => ({ ...list, volumes: await this.confirmOutages(list.volumes) }));
    return this.orReadOnServer(direct, async (servers, namespace) => {
      const { items, unclaimed } = await servers.list<VolumeList>('volumes', namespace, this.dialog.note);
      const volumes = items
        .filter(({ kind }) => kind === 'replicated')
        .map((volume) => ({ ...volume, kept: volume.snapshots.filter(({ kind }) => kind === 'kept').length }));
      return { volumes, unclaimed: [...unclaimed] };
    });
  }

  listSnapshots(claim: string): Promise<Snapshot[]> {
    const direct = this.requireOneMeaning(claim).then(() => this.snapshots.list(claim));
    return this.orReadOnServer(direct, async (servers, defaultNamespace) => {
      const { namespace, name } = parseClaim(claim, defaultNamespace);
      const { items } = await servers.list<VolumeList>('volumes', namespace);
      const volume = items.find((one) => one.claim === `${namespace}/${name}`);
      if (volume === undefined)
        throw new UserError(`there is no claim ${namespace}/${name} with a volume that a pod has used`);
      return [...volume.snapshots];
    });
  }

  /**
   * Asks a server to diagnose the volumes whose primary is not ready. For some seconds after `nestor server recover`, a ReplicatedVolume
   * can name an outdated primary. A server can detect that, because it has the recovery's ID on its disk. A remote client cannot.
   */
  private async confirmOutages(volumes: VolumeSummary[]): Promise<VolumeSummary[]> {
    if (!this.isSelectedByKubeconfig() || volumes.every(({ isPrimaryReady }) => isPrimaryReady)) return volumes;
    try {
      const { servers } = await this.connectToServers();
      const { items } = await servers.list<VolumeList>('volumes');
      return volumes.map((summary) => {
        const { cause, problem } = items.find(({ volume }) => volume === summary.volume) ?? summary;
        return summary.isPrimaryReady ? summary : { ...summary, cause, problem };
      });
    } catch (error) {
      this.dialog.note(
        `Note: no server has confirmed these problems (${errorMessage(error)}). Check nestor status before you act on them.`,
      );
      return volumes;
    }
  }

  /**
   * A name without a namespace means the context's namespace. For an administrator, version 0.3.0 took `default` instead, and a
   * script from that time must not reach another claim now.
   * @throws UserError if the two differ
   */
  private async requireOneMeaning(claim: string): Promise<void> {
    if (claim.includes('/') || !this.isSelectedByKubeconfig()) return;
    const { namespace } = await this.connectToServers();
    if (namespace === 'default') return;
    const { name } = parseClaim(claim, namespace);
    // A volume without a claim goes by its own name, which has no namespace.
    if ((await asAdministrator(this.cluster, (client) => findVolume(client, name)))?.spec.isReleased) return;
    throw new UserError(
      `${name} can mean ${namespace}/${name}, in the namespace of your context, or default/${name}, as in earlier versions; write one of the two. Nothing was changed`,
    );
  }

  private orReadOnServer<Result>(
    direct: Promise<Result>,
    ask: (servers: ServersClient, namespace: string) => Promise<Result>,
  ): Promise<Result> {
    return direct.catch(async (error: unknown) => {
      if (!hasReason(error, 'Forbidden') || !this.isSelectedByKubeconfig()) throw error;
      const { servers, namespace } = await this.connectToServers();
      return ask(servers, namespace);
    });
  }

  /** Otherwise the command has the administrator's credentials from the data directory. */
  private isSelectedByKubeconfig(): boolean {
    return (this.cluster.kubeconfig ?? this.cluster.context) !== undefined;
  }

  private async connectToServers(): Promise<{ servers: ServersClient; namespace: string }> {
    const access = await readCredentials(this.cluster);
    return { servers: new ServersClient(access, this.cluster), namespace: access.namespace || 'default' };
  }
}

async function mayChangeVolumes(client: ObjectClient): Promise<boolean> {
  for (const resourceAttributes of clusterWideRights) {
    const { status } = await client.create(resources.selfSubjectAccessReviews, { spec: { resourceAttributes } });
    if (!status?.allowed) return false;
  }
  return true;
}
