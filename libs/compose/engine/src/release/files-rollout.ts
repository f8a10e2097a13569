// The rollout of `up`.
import { resources, type Service } from '#api';
import { type Manifest } from '#compose';
import { pollUntil, UserError } from '#machinery';
import { isPodReady } from '#pods';
import { selectBlocking } from '../control/handover';
import { isHookUnderWay, removeHookPods } from '../control/hooks';
import { listAwaited, recordedDependencies } from '../control/lifecycle';
import { uses } from '../control/removal';
import { type Goal } from '../control/start-order';
import { type Startable } from '../control/start-services';
import { applyAfterHooks } from '../hooks/pre-start';
import { type Observer } from '../state/observer';
import {
  hasPods,
  isClaim,
  isScheduled,
  isWorkload,
  type LiveObject,
  type ProjectObjects,
  serviceOf,
} from '../state/project-objects';
import { reportRetainedData } from '../state/retained-data';
import { type ApiSession, isProductionCluster } from '../state/session';
import { Convergence } from '../up/convergence';
import { VolumeCopier } from '../up/copy-volumes';
import { type FilesContent, type PlannedService } from '../up/files-content';
import { findGone } from '../up/gone-objects';
import { saltOf } from '../up/private-values';
import { type UpRequest, withGuests } from '../up/up-flags';
import { requireOwnWrites } from './record-release';
import { type Rollout } from './rollout';
import { formatMigrations, requireEndOfMigrations, selectEarlierHooks } from './running-migrations';
import { requireStablePods } from './stable-pods';

const ADDRESS_WAIT = { timeoutMs: 5000, intervalMs: 200 };

export interface RolloutStart {
  /** Marks the workloads that the rollout has started, so that it starts none twice. Absent if it cannot be continued. */
  readonly stamp?: string;
  /** For a resumed rollout: the services that it chose to replace when it began. */
  readonly replaced?: readonly string[];
}

export async function openFilesRollout(
  session: ApiSession,
  content: FilesContent,
  existing: readonly LiveObject[],
  { stamp, replaced }: RolloutStart = {},
): Promise<Rollout> {
  const { objects, cluster } = session;
  const { flags } = content;
  const pins = new Map(content.pins);
  const convergence = new Convergence(objects, {
    awaited: listAwaited(content.dependencies),
    services: content.services,
    others: content.objects,
    existing,
    imageIds: content.localImageIds && new Map(content.localImageIds),
    pins,
    uploads: content.uploads && new Map(content.uploads),
    flags,
    stamp,
    recreated: replaced,
  });
  const workloads = content.services.map(({ workload }) => workload);
  const gone = await withoutRevisionData(
    objects,
    [...workloads, ...content.objects.filter(isScheduled)],
    existing,
    findGone(objects, content, existing),
  );
  const changed = content.services.filter((one) => convergence.replaces(one)).map(({ workload }) => workload);
  const removeFirst = content.removesFirst ? gone.filter(hasPods) : selectBlocking(gone, changed);
  // Unused Secrets of variables are deleted first, so that repeated failed updates do not pile them up.
  const oldSecrets = gone.filter(
    (one) => saltOf(one) && !gone.some((user) => hasPods(user) && !removeFirst.includes(user) && uses(user, one)),
  );
  // A Job that is missing although its dependents are deployed has had its run. A restore from a backup leaves it out.
  const hasHadItsRun = (service: PlannedService): boolean => {
    if (convergence.findLive(service) !== undefined) return convergence.hasEndedJob(service);
    const dependencies = existing.filter(isWorkload).flatMap(recordedDependencies);
    return service.workload.kind === 'Job' && dependencies.some(({ name }) => name === serviceOf(service.workload));
  };
  const services = content.services
    .filter((service) => !(flags.leavesDeployed && service.name !== flags.oneOff && hasHadItsRun(service)))
    .map((service): Startable => ({
      ...service,
      start:
        service.name === flags.oneOff
          ? undefined
          : (observer) => applyAfterHooks({ session, content, convergence, stamp }, service, observer),
    }));
  const newClaims: string[] = [];
  const rollout: Rollout = {
    existing,
    replaced: [...convergence.recreated],
    removeFirst,
    removeLast: gone.filter((one) => !removeFirst.includes(one) && !oldSecrets.includes(one)),
    objects: content.objects,
    services,
    planned: content.services.map((one) => convergence.preview(one)),
    goal: goalOf(flags),
    async prepare() {
      // A release has done this before its snapshots, and `run` ends nothing.
      if (stamp === undefined && flags.oneOff === undefined) await settleEarlierHooks(session, rollout, flags);
      const claims = existing.filter(({ metadata }) => content.renewedClaims.includes(metadata?.uid ?? ''));
      await objects.remove(existing.filter((one) => claims.some((claim) => uses(one, claim))));
      await objects.remove(claims);
      await objects.delete(oldSecrets);
    },
    async write(manifest) {
      if (flags.leavesDeployed && (await objects.find(manifest.kind, manifest.metadata.name))) return;
      if ((await objects.apply(manifest)) === 'created' && isClaim(manifest)) newClaims.push(manifest.metadata.name);
    },
    async fillVolumes(observer) {
      await reportRetainedData(session, newClaims);
      await new VolumeCopier(objects, observer, session.reporter.note, pins).copyAll([
        ...withGuests(content.services),
        ...(content.scheduled ?? []),
      ]);
    },
    async verify() {
      if (goalOf(flags) === 'started' || !isProductionCluster(cluster)) return;
      await requireOwnWrites(objects, workloads, pins);
      await requireStablePods(session, workloads);
    },
    async verifyPorts(observer) {
      if (goalOf(flags) !== 'started') await checkLoadBalancers(session, content.objects, observer);
    },
  };
  return rollout;
}

async function settleEarlierHooks(session: ApiSession, rollout: Rollout, flags: UpRequest): Promise<void> {
  const hooks = selectEarlierHooks(rollout);
  const awaited = flags.replace === true ? [] : hooks.filter(isHookUnderWay);
  if (awaited.length > 0) {
    session.reporter.say(`Waiting for ${formatMigrations(awaited)}, which is still running`);
    await requireEndOfMigrations(session.objects, awaited, flags.waitTimeout * 1000);
  }
  await removeHookPods(session, hooks);
}

function goalOf({ abortOnContainerExit, wait, detach, oneOff }: UpRequest): Goal {
  if (abortOnContainerExit === true || oneOff !== undefined) return 'started';
  return wait === true || detach !== true ? 'healthy' : 'running';
}

/** Leaves out the variables and copied files that a pod still has, or that `rollout undo` would need. */
async function withoutRevisionData(
  objects: ProjectObjects,
  staying: readonly Manifest[],
  existing: readonly LiveObject[],
  gone: LiveObject[],
): Promise<LiveObject[]> {
  const services = staying.map(serviceOf);
  const data = gone.filter((one) => ['Secret', 'ConfigMap'].includes(one.kind) && services.includes(serviceOf(one)));
  if (data.length === 0) return gone;
  const [pods, replicaSets, revisions] = await Promise.all([
    objects.list(resources.pods),
    objects.list(resources.replicaSets),
    objects.list(resources.controllerRevisions),
  ]);
  const users = [
    ...pods,
    ...replicaSets,
    ...revisions.map((one) => one.data),
    ...existing.filter(hasPods),
  ] as LiveObject[];
  return gone.filter((one) => !data.includes(one) || !users.some((user) => uses(user, one)));
}

/** An event may be about the ports that the Service had before, so the address gets a moment to appear. */
async function checkLoadBalancers(
  { objects, reporter }: ApiSession,
  wanted: readonly Manifest[],
  observer: Observer,
): Promise<void> {
  for (const planned of (wanted as Service[]).filter(({ spec }) => spec?.type === 'LoadBalancer')) {
    const key = { namespace: objects.namespace, name: planned.metadata?.name ?? '' };
    // With the policy Local, only nodes with a ready pod give their address. A pod that gets ready later has not had the whole wait.
    const pods = await objects.list(resources.pods);
    const hasReadyPod = pods.some((pod) => serviceOf(pod) === serviceOf(planned) && isPodReady(pod));
    const read = () => objects.client.get(resources.services, key);
    if (await pollUntil(objects.clock, ADDRESS_WAIT, async () => (await read()).status?.loadBalancer?.ingress?.[0]))
      continue;
    const [{ metadata }, { warnings }] = await Promise.all([read(), observer.observe()]);
    const event = warnings.findLast(
      (one) => one.involvedObject.uid === metadata?.uid && one.reason === 'SyncLoadBalancerFailed',
    );
    const problem = `the ports of ${serviceOf(planned)} are not published`;
    observer.endWaiting();
    if (event) throw new UserError(`${problem}: ${reporter.escape(event.message ?? '')}; choose other ports`);
    if (hasReadyPod)
      throw new UserError(
        `${problem}, because service/${key.name} has no address; see nestor why service/${key.name} -n ${key.namespace}`,
      );
  }
}
