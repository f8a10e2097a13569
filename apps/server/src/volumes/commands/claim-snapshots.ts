import { resources } from '#api';
import { type AdministratorOptions, asAdministrator } from '#cluster';
import {
  durationMs,
  formatTime,
  ignoring,
  isDns1123Label,
  objectKey,
  systemClock,
  terminalText,
  UserError,
} from '#machinery';
import { digestPlan, type PlanFlags, runPlan, unlessRefused } from '#plans';
import { type Snapshot } from '#servers-api';
import { type Dialog } from '#terminal';
import { parseSnapshot, replicated, type ReplicatedVolume, snapshotCopies, whyNoSnapshot } from '#volumes/replicated';
import { parseClaim, validName } from '../objects/claim-name';
import { findClaim, findVolume, patchAsPlanned, readClaim, waitUntil } from '../objects/claims';
import { describeLocalSnapshots } from '../objects/local-snapshots';
import { findCopies, planDeleteSnapshot } from './delete-snapshot/plan';
import { collectLocalClaim } from './local/collect';
import { LocalClaimSnapshots } from './local/local-claims';
import { findSnapshot } from './rollback/plan';
import { collectGroup, readVolume } from './volume-move';

const WAIT_MS = 60_000;

/** The snapshots of volumes. `take` and `restore` need a replicated one. A claim is given as `namespace/name`, or as a name in `default`. */
export class ClaimSnapshots {
  constructor(
    private readonly dialog: Dialog,
    private readonly cluster: AdministratorOptions,
  ) {}

  /** Takes a snapshot of the claim's volume and its group, which stays until somebody deletes it. */
  take(claim: string, wantedName?: string): Promise<void> {
    const name = validName(
      wantedName ?? `manual-${new Date(systemClock.now()).toISOString().replace(/\D/g, '')}`,
      isDns1123Label,
    );
    if (
      name.startsWith(replicated.apiSnapshotPrefix) ||
      name.startsWith('before-rollback-') ||
      durationMs(name) !== undefined ||
      name in Object.prototype
    )
      throw new UserError(`the name ${name} is reserved, or looks like an age; choose another`);
    return asAdministrator(this.cluster, async (client) => {
      const { volume, group, isReady } = await collectGroup(client, parseClaim(claim, 'default'));
      const { primary } = volume.spec;
      for (const one of group) {
        const obstacle = isReady(primary) ? whyNoSnapshot(one, name) : `${primary} is not ready; see nestor status`;
        if (obstacle !== undefined) throw new UserError(`${one.spec.claim} cannot get a snapshot: ${obstacle}`);
      }
      await patchAsPlanned(
        client,
        volume,
        () => true,
        ({ spec }) => ({ requests: withName(spec.requests, name) }),
      );
      await waitUntil(WAIT_MS, async () => {
        const { spec, status } = (await findVolume(client, volume.metadata.name)) ?? volume;
        const { named = {}, error = 'see nestor status' } = status.copies[spec.primary] ?? {};
        if (Object.hasOwn(named, name)) return undefined;
        return `${spec.primary} has not taken the snapshot ${name} yet, and keeps trying: ${terminalText(error)}`;
      });
      this.dialog.say(`Took the snapshot ${name} of ${group.map(({ spec }) => spec.claim).join(', ')}.`);
    });
  }

  /** The oldest snapshot is the first. */
  list(claim: string): Promise<Snapshot[]> {
    const key = parseClaim(claim, 'default');
    return asAdministrator(this.cluster, async (client) => {
      const local = await collectLocalClaim(client, key);
      return local ? describeLocalSnapshots(local.node, local.snapshots) : listSnapshots(await readVolume(client, key));
    });
  }

  /** Creates a new claim from the snapshot with the name or age `wanted`. */
  restore(name: string, wanted: string, newClaim: string): Promise<void> {
    return asAdministrator(this.cluster, async (client) => {
      const { claim, volume } = await readClaim(client, parseClaim(name, 'default'));
      const original = objectKey(claim);
      const snapshot = unlessRefused(findSnapshot(volume, wanted, systemClock.now()));
      const key = parseClaim(newClaim, original.namespace);
      if (key.namespace !== original.namespace)
        throw new UserError(`the new claim must be in the namespace ${original.namespace}`);
      const { accessModes, resources: size, storageClassName } = claim.spec ?? {};
      const copy = {
        metadata: { ...key, annotations: { [replicated.snapshotAnnotation]: snapshot.snapshot } },
        spec: {
          accessModes,
          resources: size,
          storageClassName,
          dataSource: { kind: 'PersistentVolumeClaim', name: original.name },
        },
      };
      const created = await ignoring(client.create(resources.persistentVolumeClaims, copy), 'AlreadyExists');
      if (created === undefined) throw new UserError(`the claim ${newClaim} exists; choose another name with --as`);
      const uid = created.metadata?.uid;
      await waitUntil(WAIT_MS, async () => {
        const isBound = (await findClaim(client, key))?.status?.phase === 'Bound';
        if (isBound && (await findVolume(client, `pvc-${uid}`))?.spec.source === undefined) return undefined;
        const fieldSelector = `involvedObject.uid=${uid},reason=ProvisioningFailed`;
        const [failure] = (await client.list(resources.events, { namespace: key.namespace, fieldSelector })).items;
        if (failure === undefined) return `the claim ${newClaim} has no data yet; see nestor volume list`;
        await client.delete(resources.persistentVolumeClaims, key, { preconditions: { uid } });
        throw new UserError(`${terminalText(failure.message ?? '')}. Nothing was changed`);
      });
      this.dialog.say(`The claim ${key.namespace}/${key.name} has the data of the snapshot ${snapshot.name}.`);
    });
  }

  /** Deletes a named snapshot, or one that was kept aside. */
  delete(claim: string, name: string, flags: PlanFlags): Promise<void> {
    const key = parseClaim(claim, 'default');
    return asAdministrator(this.cluster, async (client) => {
      const local = await LocalClaimSnapshots.find(client, key);
      if (local !== undefined) return local.delete(this.dialog, name, flags);
      await runPlan(this.dialog, flags, {
        collect: () => readVolume(client, key),
        plan: (volume) => planDeleteSnapshot(volume, name, systemClock.now()),
        apply: async (plan, volume) => {
          const isAsPlanned = (current: ReplicatedVolume): boolean => {
            const now = planDeleteSnapshot(current, name, systemClock.now());
            return now.kind !== 'refusal' && digestPlan(now) === digestPlan(plan);
          };
          await patchAsPlanned(client, volume, isAsPlanned, ({ spec }) => ({
            discarded: withName(spec.discarded, name),
          }));
          await waitUntil(WAIT_MS, async () => {
            const latest = await findVolume(client, volume.metadata.name);
            const holders = latest === undefined ? [] : findCopies(latest, name).map(({ node }) => node);
            return holders.length === 0
              ? undefined
              : `${holders.join(', ')} has not deleted the snapshot yet; it will when it responds`;
          });
          this.dialog.say(`Deleted ${name}.`);
        },
      });
    });
  }
}

export function listSnapshots(volume: ReplicatedVolume): Snapshot[] {
  return [...Map.groupBy(snapshotCopies(volume), ({ name }) => name)]
    .map(([name, same]) => ({
      name,
      time: formatTime(parseSnapshot(same[0]!.snapshot).time),
      kind: same.find(({ kind }) => kind !== 'history')?.kind ?? 'history',
      nodes: [...new Set(same.map(({ node }) => node))],
    }))
    .sort((a, b) => a.time.localeCompare(b.time));
}

function withName(names: readonly string[] | undefined, name: string): string[] {
  return [...new Set(names).add(name)];
}
