import { type AdministratorOptions, readCredentials } from '#cluster';
import { hasReason, UserError } from '#machinery';
import { type Action, type ActionOptions, type Snapshot, type UnclaimedData, type VolumeList } from '#servers-api';
import { ServersClient } from '#servers-api/client';
import { type Dialog } from '#terminal';
import { type VolumeSummary } from '#volumes/replicated';
import { parseClaim } from '../volume-objects/claim-name';
import { ClaimSnapshots } from './claim-snapshots';
import { VolumeOperations } from './volume-operations';

// Volumes belong to no namespace. So the API refuses a team's member at the first read, and a server then does the work for them.

type VolumeAction = Extract<Action['type'], `volumes/${string}`>;
type Flags = AdministratorOptions & ActionOptions & { readonly yes?: boolean };

/** Runs one of the commands of `nestor volume` that the servers' API offers too. Fails with a UserError. */
export function actOnVolume(dialog: Dialog, type: VolumeAction, claim: string, flags: Flags): Promise<void> {
  const [volumes, snapshots] = [new VolumeOperations(dialog, flags), new ClaimSnapshots(dialog, flags)];
  const options = { dryRun: false, yes: false, snapshot: '', ...flags };
  const actions: Record<VolumeAction, () => Promise<void>> = {
    'volumes/snapshot': () => snapshots.take(claim, options.as),
    'volumes/delete-snapshot': () => snapshots.delete(claim, options.snapshot),
    'volumes/restore': () => snapshots.restore(claim, options.snapshot, options.as ?? ''),
    'volumes/rollback': () => volumes.rollBack(claim, options.snapshot, options),
    'volumes/promote': () => volumes.promote(claim, options),
    'volumes/accept-loss': () => volumes.acceptLoss(claim),
    'volumes/undelete': () => volumes.undelete(claim, options),
  };
  return orOnServer(flags, actions[type](), async (servers, namespace) => {
    const action = { type, ...parseClaim(claim, namespace), options };
    // Only the commands that have a plan have the flag.
    if (flags.yes === false && !flags.dryRun) {
      await servers.act(dialog, { ...action, options: { ...options, dryRun: true } });
      if (!(await dialog.confirm('Apply this plan?')))
        throw new UserError('the plan was not confirmed; type yes, or add --yes. Nothing was changed');
    }
    await servers.act(dialog, action);
  });
}

/** The replicated volumes, and the data that has no claim. */
export function listVolumes(
  dialog: Dialog,
  cluster: AdministratorOptions,
): Promise<{ volumes: VolumeSummary[]; unclaimed: UnclaimedData[] }> {
  return orOnServer(cluster, new VolumeOperations(dialog, cluster).list(), async (servers) => {
    const { items, unclaimed } = await servers.list<VolumeList>('volumes');
    const volumes = items
      .filter(({ kind }) => kind === 'replicated')
      .map((volume) => ({ ...volume, kept: volume.snapshots.filter(({ kind }) => kind === 'kept').length }));
    return { volumes, unclaimed: [...unclaimed] };
  });
}

export function listClaimSnapshots(dialog: Dialog, claim: string, cluster: AdministratorOptions): Promise<Snapshot[]> {
  return orOnServer(cluster, new ClaimSnapshots(dialog, cluster).list(claim), async (servers, defaultNamespace) => {
    const { namespace, name } = parseClaim(claim, defaultNamespace);
    const { items } = await servers.list<VolumeList>('volumes', namespace);
    const volume = items.find((one) => one.claim === `${namespace}/${name}` && one.kind === 'replicated');
    if (volume === undefined) throw new UserError(`there is no claim ${namespace}/${name} with a replicated volume`);
    return [...volume.snapshots];
  });
}

function orOnServer<Result>(
  cluster: AdministratorOptions,
  direct: Promise<Result>,
  ask: (servers: ServersClient, namespace: string) => Promise<Result>,
): Promise<Result> {
  return direct.catch(async (error: unknown) => {
    if (!hasReason(error, 'Forbidden') || (cluster.kubeconfig ?? cluster.context) === undefined) throw error;
    const access = await readCredentials(cluster);
    return ask(new ServersClient(access), access.namespace ?? 'default');
  });
}
