import { resources } from '#api';
import { type ObjectClient } from '#client';
import { ignoring, objectKey, parseKey, terminalText, UserError } from '#machinery';
import { newPersistentVolume, replicatedVolumes } from '#volumes/replicated';
import { readReservation } from '../../objects/bound-volumes';
import { checkClaimQuotas } from '../../objects/claim-quotas';
import { deletePodsAtOnce } from '../../objects/claim-users';
import {
  changedMeanwhile,
  createBoundClaim,
  deleteClaim,
  findVolume,
  readReadiness,
  retainVolume,
  successorOf,
  waitUntil,
} from '../../objects/claims';
import { type CollectedMigration, migrationAnnotation, type MigrationRecord } from './collect';
import { type MigrationPlan, type MigrationStep } from './plan';

const WAIT_MS = 60_000;

/** The old files stay as they are. Throws a UserError, after which the command can be repeated. */
export async function applyMigration(
  client: ObjectClient,
  collected: CollectedMigration,
  plan: MigrationPlan,
  report: (line: string) => void,
): Promise<void> {
  const record = collected.record ?? newRecord(collected, plan);
  const { metadata, spec } = plan.volume;
  const key = parseKey(spec.claim);
  const steps: Record<MigrationStep, () => Promise<unknown>> = {
    record: () => createPersistentVolume(client, collected, record),
    release: async () => {
      await retainVolume(client, spec.source?.localVolume ?? '');
      await deletePodsAtOnce(client, collected.endedPods);
      await deleteClaim(client, key, plan.oldClaimUid);
    },
    create: () => ignoring(client.create(replicatedVolumes, plan.volume), 'AlreadyExists'),
    bind: () => createBoundClaim(client, record.claim),
    expand: async () => {
      const request = { spec: { resources: { requests: { storage: collected.facts.size } } } };
      await client.patch(resources.persistentVolumeClaims, key, 'merge', request);
      // The error of the last attempt goes when the server starts the next one.
      await waitUntil(
        WAIT_MS,
        async () => (await findVolume(client, metadata.name))?.status.copies[spec.primary]?.error,
      );
    },
    finish: async () => {
      report(`Copying the files on ${spec.primary}`);
      await awaitCopy(client, plan);
      await client.patch(resources.persistentVolumes, objectKey(plan.volume), 'merge', {
        metadata: { annotations: { [migrationAnnotation]: null } },
      });
    },
  };
  if (plan.steps.includes('release')) await checkClaimQuotas(client, [record.claim]);
  for (const step of plan.steps) await steps[step]();
}

function newRecord({ facts, oldClaim }: CollectedMigration, { oldClaimUid, volume }: MigrationPlan): MigrationRecord {
  const claim = successorOf(parseKey(facts.claim), oldClaim, {
    storageClassName: facts.className,
    resources: { requests: { storage: facts.size ?? facts.current?.size ?? '0' } },
    volumeName: volume.metadata.name,
  });
  return { oldClaimUid, claim, volume };
}

async function createPersistentVolume(
  client: ObjectClient,
  { facts, oldVolume }: CollectedMigration,
  record: MigrationRecord,
): Promise<void> {
  const spec = {
    accessModes: record.claim.spec?.accessModes,
    storageClassName: facts.className,
    capacity: record.claim.spec?.resources?.requests,
    claimRef: parseKey(facts.claim),
    persistentVolumeReclaimPolicy: oldVolume?.spec?.persistentVolumeReclaimPolicy,
  };
  const reservation = await readReservation(client, spec.claimRef.namespace);
  const annotations = { ...reservation, [migrationAnnotation]: JSON.stringify(record) };
  const persistent = newPersistentVolume(record.volume.metadata.name, spec, facts.classParameters, annotations);
  // The name has the old claim's UID, so of two commands for one claim, only one gets past this write.
  if (!(await ignoring(client.create(resources.persistentVolumes, persistent), 'AlreadyExists')))
    throw changedMeanwhile(`another command has begun to migrate ${facts.claim}`);
}

function awaitCopy(client: ObjectClient, { volume: { metadata, spec } }: MigrationPlan): Promise<void> {
  return waitUntil(Infinity, async () => {
    const volume = await findVolume(client, metadata.name);
    const error = volume?.status.copies[spec.primary]?.error;
    if (error === undefined && (await readReadiness(client))(spec.primary)) return volume?.spec.source && 'copying';
    throw new UserError(
      `${terminalText(error ?? `${spec.primary} is not ready`)}\nThe old files are unchanged, pods wait, and the server tries again. If the claim is too small, run this command with a larger --size.`,
    );
  });
}
