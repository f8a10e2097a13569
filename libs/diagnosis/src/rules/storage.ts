import { appendTo, findCondition, parseQuantity, quantityToNumber } from '#machinery';
import { isPodTerminal } from '#pods';
import {
  areWritersStopped,
  boundVolumeOf,
  claimNameOf,
  isReachableFrom,
  isVolumeOf,
  localPath,
  volumeAnnotations,
} from '#volumes';
import { replicated, storageBytes } from '#volumes/replicated';
import { refOf } from '../problem';
import { type ClusterView, nameOf, namespaceOf } from '../cluster-view';
import { type Context, type Finding, fromCondition, problem, quote, type RuleResult } from '../finding';
import { hintsFor, likelyName } from '../near-names';
import { type Of } from '../snapshot';
import { describeGrowth } from '../volume-problems';

type Claim = Of<'PersistentVolumeClaim'>;

const provisioningSeconds = 60;
/** The controller binds a matching volume within this time. */
const bindingSeconds = 5;

export function* storageFindings({ view, workloads }: Context): Iterable<Finding> {
  const users = podsByClaim(view);
  for (const claim of view.all('PersistentVolumeClaim')) {
    const pods = users.get(`${namespaceOf(claim)}/${nameOf(claim)}`) ?? [];
    const found = claim.metadata?.deletionTimestamp
      ? deletionProblem(view, claim, pods)
      : claimProblem(view, claim, pods.length > 0);
    const owners = pods.flatMap((pod) => workloads.of(refOf(pod))?.ref ?? []);
    for (const each of [found, expansionProblem(view, claim)])
      if (each !== undefined) yield { ...each, object: refOf(claim), affected: [...owners, ...pods.map(refOf)] };
  }
  for (const snapshot of view.all('VolumeSnapshot')) {
    const { readyToUse, error } = snapshot.status ?? {};
    if (readyToUse || error === undefined) continue;
    const details = { since: error.time, evidence: quote('status', error.message) };
    yield { ...problem('volume-snapshot-fails', {}, details), object: refOf(snapshot), affected: [] };
  }
}

function podsByClaim(view: ClusterView): Map<string, Of<'Pod'>[]> {
  const users = new Map<string, Of<'Pod'>[]>();
  for (const pod of view.all('Pod')) {
    for (const { name, persistentVolumeClaim, ephemeral } of pod.spec?.volumes ?? []) {
      const claim = ephemeral ? `${nameOf(pod)}-${name}` : persistentVolumeClaim?.claimName;
      if (claim !== undefined && !isPodTerminal(pod)) appendTo(users, `${namespaceOf(pod)}/${claim}`, pod);
    }
  }
  return users;
}

function deletionProblem(view: ClusterView, claim: Claim, pods: readonly Of<'Pod'>[]): RuleResult | undefined {
  const user = pods.find(({ metadata }) => metadata?.deletionTimestamp === undefined);
  const since = claim.metadata?.deletionTimestamp;
  if (user === undefined || !view.isOlderThan(since, bindingSeconds)) return undefined;
  return problem('claim-still-used', { pod: nameOf(user) }, { severity: 'warning', since });
}

function claimProblem(view: ClusterView, claim: Claim, isUsed: boolean): RuleResult | undefined {
  if (claim.status?.phase === 'Bound')
    return replicationProblem(claim) ?? strandedProblem(view, claim) ?? diskProblem(claim);
  const [event] = view.eventsOf(claim, 'ProvisioningFailed', 'FailedBinding', 'VolumeMismatch', 'ClaimLost');
  const found = claim.spec?.volumeName
    ? namedVolumeProblem(view, claim, claim.spec.volumeName)
    : classProblem(view, claim, isUsed, event);
  return found && { since: claim.metadata?.creationTimestamp, ...found, evidence: quote('event', event?.message) };
}

/** Nestor's provisioner repeats an event while it lacks the room. CSI drivers also set a condition. */
function expansionProblem(view: ClusterView, claim: Claim): RuleResult | undefined {
  const size = claim.spec?.resources?.requests?.['storage'];
  const capacity = claim.status?.capacity?.['storage'];
  if (size === undefined || capacity === undefined || claim.metadata?.deletionTimestamp !== undefined) return undefined;
  if (storageBytes(size) <= storageBytes(capacity)) return undefined;
  const failure =
    findCondition(claim.status, 'ControllerResizeError') ??
    findCondition(claim.status, 'NodeResizeError') ??
    view.eventsOf(claim, 'VolumeResizeFailed')[0];
  if (failure === undefined) return undefined;
  const field = ['spec', 'resources', 'requests', 'storage'];
  const evidence = quote('event', failure.message);
  return problem('claim-expansion-fails', { size, capacity }, { severity: 'warning', field, evidence });
}

function replicationProblem({ status }: Claim): RuleResult | undefined {
  const { reason, message, lastTransitionTime: since } = findCondition(status, replicated.claimCondition) ?? {};
  if (message === undefined) return undefined;
  const [summary = '', step = ''] = message.split(replicated.nextStepMark);
  return problem(
    'replicated-volume-problem',
    { problem: summary, step },
    { since, severity: reason === 'StandbyBehind' ? 'warning' : 'critical' },
  );
}

function diskProblem(claim: Claim): RuleResult | undefined {
  const condition = findCondition(claim.status, localPath.condition);
  if (condition === undefined) return undefined;
  if (condition.reason === 'StoppedOnFullDisk') return problem('claim-fills-disk', {}, fromCondition(condition));
  const severity = areWritersStopped(condition.reason) ? 'critical' : 'warning';
  const bytes = quantityToNumber(parseQuantity(claim.status?.capacity?.['storage'] ?? '0'));
  return problem('claim-beyond-size', describeGrowth(refOf(claim), bytes), { ...fromCondition(condition), severity });
}

/** A claim of the pod whose writers the node has stopped. */
export function stoppedClaimOf(view: ClusterView, pod: Of<'Pod'>): Claim | undefined {
  return pod.spec?.volumes
    ?.map((volume) => view.find('PersistentVolumeClaim', namespaceOf(pod), claimNameOf(pod, volume) ?? ''))
    .find((claim) => areWritersStopped(findCondition(claim?.status, localPath.condition)?.reason));
}

function strandedProblem(view: ClusterView, claim: Claim): RuleResult | undefined {
  const volume = boundVolumeOf(claim, (name) => view.find('PersistentVolume', '', name));
  if (volume?.metadata?.annotations?.[volumeAnnotations.provisionedBy] !== localPath.provisioner) return undefined;
  const [node] = volume.spec?.nodeAffinity?.required?.nodeSelectorTerms[0]?.matchExpressions?.[0]?.values ?? [];
  const isStranded =
    node !== undefined &&
    view.isMissing('Node', '', node) &&
    !view.all('Node').some((one) => isReachableFrom(volume, one));
  return isStranded ? problem('volume-node-missing', { node }) : undefined;
}

function namedVolumeProblem(view: ClusterView, claim: Claim, name: string): RuleResult | undefined {
  const field = ['spec', 'volumeName'];
  const volume = view.find('PersistentVolume', '', name);
  const owner = volume?.spec?.claimRef;
  if (volume !== undefined && owner !== undefined && !isVolumeOf(volume, claim))
    return problem('volume-taken', { name, claim: `${owner.namespace}/${owner.name}` }, { field });
  if (claim.status?.phase === 'Lost' || view.isMissing('PersistentVolume', '', name)) {
    return problem('volume-missing', { name }, { field, ...hintsFor(view, 'PersistentVolume', '', name) });
  }
  return unmatchedProblem(view, claim);
}

function unmatchedProblem(view: ClusterView, { metadata, spec }: Claim): RuleResult | undefined {
  if (!view.isOlderThan(metadata?.creationTimestamp, bindingSeconds)) return undefined;
  return problem('no-matching-volume', { size: spec?.resources?.requests?.['storage'] ?? '' }, { field: ['spec'] });
}

function classProblem(
  view: ClusterView,
  claim: Claim,
  isUsed: boolean,
  event: Of<'Event'> | undefined,
): RuleResult | undefined {
  const name = claim.spec?.storageClassName;
  const field = ['spec', 'storageClassName'];
  const storageClass = view.find('StorageClass', '', name ?? '');
  // Static volumes may have the name of a class that does not exist.
  const hasStaticVolumes = view
    .all('PersistentVolume')
    .some(({ spec }) => (spec?.storageClassName ?? '') === (name ?? ''));
  if (name === '' || (storageClass === undefined && hasStaticVolumes)) return unmatchedProblem(view, claim);
  if (name === undefined)
    return unmatchedProblem(view, claim) && problem('default-storage-class-missing', {}, { field });
  if (view.knows('StorageClass') ? storageClass === undefined : /storageclass.* not found/.test(event?.message ?? '')) {
    return problem(
      'storage-class-missing',
      { name },
      { field, suggestion: likelyName(name, view.names('StorageClass')) },
    );
  }
  if (storageClass?.volumeBindingMode === 'WaitForFirstConsumer' && !isUsed) return undefined;
  if (storageClass?.provisioner === 'kubernetes.io/no-provisioner') return unmatchedProblem(view, claim);
  if (event?.reason === 'ProvisioningFailed') return problem('provisioning-fails', {}, { field: ['spec'] });
  const [waiting] = view.eventsOf(claim, 'ExternalProvisioning');
  if (
    waiting === undefined ||
    !view.isOlderThan(waiting.firstTimestamp ?? waiting.metadata.creationTimestamp, provisioningSeconds)
  )
    return undefined;
  const provisioner =
    storageClass?.provisioner ?? claim.metadata?.annotations?.['volume.kubernetes.io/storage-provisioner'] ?? '';
  return problem('provisioner-absent', { provisioner }, { field });
}
