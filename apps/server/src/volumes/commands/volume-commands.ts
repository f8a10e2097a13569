import { readCredentials } from '#cluster';
import { hasReason, UserError } from '#machinery';
import { type ActionOptions, type Snapshot, type VolumeAction, type VolumeList } from '#servers-api';
import { ServersClient } from '#servers-api/client';
import { parseClaim } from '../objects/claim-name';
import { ClaimSnapshots } from './claim-snapshots';
import { VolumeOperations } from './volume-operations';

type Flags = ActionOptions & { readonly yes?: boolean };

/**
 * All commands of `nestor volume`, for any user. Volumes belong to no namespace, so the API refuses a team's member at the first read.
 * A server then does the work for them, if its API offers the command.
 */
export class VolumeCommands extends VolumeOperations {
  private readonly snapshots = new ClaimSnapshots(this.dialog, this.cluster);

  act(type: VolumeAction, claim: string, flags: Flags): Promise<void> {
    const { dialog, snapshots } = this;
    const options = { dryRun: false, yes: false, snapshot: '', ...flags };
    const actions: Record<VolumeAction, () => Promise<void>> = {
      'volumes/snapshot': () => snapshots.take(claim, options.as),
      'volumes/delete-snapshot': () => snapshots.delete(claim, options.snapshot),
      'volumes/restore': () => snapshots.restore(claim, options.snapshot, options.as ?? ''),
      'volumes/rollback': () => this.rollBack(claim, options.snapshot, options),
      'volumes/promote': () => this.promote(claim, options),
      'volumes/accept-loss': () => this.acceptLoss(claim),
      'volumes/undelete': () => this.undelete(claim, options),
    };
    return this.orOnServer(actions[type](), async (servers, namespace) => {
      const action = { type, ...parseClaim(claim, namespace), options };
      // Commands without a plan have no `--yes`.
      if (flags.yes === false && !flags.dryRun) {
        await servers.act(dialog, { ...action, options: { ...options, dryRun: true } });
        if (!(await dialog.confirm('Apply this plan?')))
          throw new UserError('the plan was not confirmed; type yes, or add --yes. Nothing was changed');
      }
      await servers.act(dialog, action);
    });
  }

  override list(): ReturnType<VolumeOperations['list']> {
    return this.orOnServer(super.list(), async (servers) => {
      const { items, unclaimed } = await servers.list<VolumeList>('volumes');
      const volumes = items
        .filter(({ kind }) => kind === 'replicated')
        .map((volume) => ({ ...volume, kept: volume.snapshots.filter(({ kind }) => kind === 'kept').length }));
      return { volumes, unclaimed: [...unclaimed] };
    });
  }

  listSnapshots(claim: string): Promise<Snapshot[]> {
    return this.orOnServer(this.snapshots.list(claim), async (servers, defaultNamespace) => {
      const { namespace, name } = parseClaim(claim, defaultNamespace);
      const { items } = await servers.list<VolumeList>('volumes', namespace);
      const volume = items.find((one) => one.claim === `${namespace}/${name}` && one.kind === 'replicated');
      if (volume === undefined) throw new UserError(`there is no claim ${namespace}/${name} with a replicated volume`);
      return [...volume.snapshots];
    });
  }

  private orOnServer<Result>(
    direct: Promise<Result>,
    ask: (servers: ServersClient, namespace: string) => Promise<Result>,
  ): Promise<Result> {
    const { cluster } = this;
    return direct.catch(async (error: unknown) => {
      if (!hasReason(error, 'Forbidden') || (cluster.kubeconfig ?? cluster.context) === undefined) throw error;
      const access = await readCredentials(cluster);
      return ask(new ServersClient(access), access.namespace ?? 'default');
    });
  }
}
