import { someOf } from '#cluster';
import { errorMessage, terminalText } from '#machinery';
import { nameRisk, type Plan, type Refusal, refuse } from '#plans';
import { type UnclaimedData } from '#servers-api';
import {
  adoptedSpec,
  newPersistentVolume,
  newReplicatedVolume,
  type ReplicatedVolume,
  storageBytes,
} from '#volumes/replicated';
import { type ClaimFact, type ClaimFacts, claimTimeOf, findUnclaimedData } from '../../unclaimed/unclaimed-data';

/** `adopt` names the volume. `undelete` names the deleted claim, and may name one of its volumes. */
export interface AdoptionRequest {
  readonly volume?: string;
  readonly deletedClaim?: string;
  /** `namespace/name` of the claim to create. Default: the claim that the data had. */
  readonly as?: string;
  readonly size?: string;
}

export interface AdoptionFacts extends ClaimFacts {
  readonly request: AdoptionRequest;
  /** By name. */
  readonly namespaces: Readonly<Record<string, 'Active' | 'Terminating'>>;
  /** The namespaces that belong to a team. */
  readonly teamNamespaces?: readonly { readonly name: string; readonly team: string; readonly createdAt: string }[];
  /** The scheduled pods that use claims. A pod without `isControlled` has no controller that would replace it. */
  readonly pods: readonly { readonly name: string; readonly claim: string; readonly isControlled: boolean }[];
}

/**
 * Each step can be repeated.
 * - `namespace` creates the namespace.
 * - `restore` ends the retention of a local volume on its node.
 * - `record` creates or reserves the PersistentVolume, with an annotation from which a later run continues.
 * - `revive` creates the ReplicatedVolume, or removes its `deletedAt`.
 * - `secure` makes sure that no other command has asked the node to discard a local volume.
 * - `release` sets the volume of the existing claim to `Retain`, and deletes that claim and its pods.
 * - `bind` creates the claim.
 * - `finish` lets the pods start again, and removes the annotation.
 */
export type AdoptionStep = 'namespace' | 'restore' | 'record' | 'revive' | 'secure' | 'release' | 'bind' | 'finish';

export interface AdoptionPlan extends Plan {
  readonly kind: 'adopt';
  readonly data: UnclaimedData;
  /** `namespace/name` */
  readonly claim: string;
  readonly size: string;
  /** To be created, for copies that have no object. */
  readonly replicatedVolume?: ReplicatedVolume;
  /** The existing claim of that name. */
  readonly replaces?: ClaimFact;
  /** The team that would get the data only because its namespace has the name of an earlier one. A person must confirm that. */
  readonly heir?: string;
  readonly steps: readonly AdoptionStep[];
}

/** For data that version 0.2.0 has left without its size. */
const DEFAULT_SIZE = '1Gi';

/** Gives data that no pod can use a claim. It deletes no data. */
export function planAdoption(facts: AdoptionFacts): AdoptionPlan | Refusal {
  const all = findUnclaimedData(facts);
  const data = chooseData(all, facts);
  if (data.kind === 'refusal') return data;
  const { volume, state, kind, nodes } = data;
  const claim = facts.request.as ?? data.claim;
  if (claim === undefined)
    return refuse('no-claim', `the volume ${volume} does not know its claim; name one with --as`);
  if ((state === 'adopting' || state === 'superseded') && claim !== data.claim)
    return refuse('has-claim', `the volume ${volume} belongs to the claim ${data.claim}; run the command without --as`);
  const rival = all.find((one) => one !== data && one.state === 'adopting' && one.claim === claim);
  if (rival !== undefined)
    return refuse('half-replaced', `the claim ${claim} is half replaced; run nestor volume adopt ${rival.volume}`);
  const readyNodes = nodes.filter((node) => facts.readyNodes.includes(node));
  if (readyNodes.length === 0 && state !== 'adopting')
    return refuse(
      'not-ready',
      `no ready machine has the data of ${volume}${nodes.length > 0 ? `; bring ${someOf(nodes)} back` : ''}`,
    );
  const [namespace = ''] = claim.split('/');
  if (facts.namespaces[namespace] === 'Terminating')
    return refuse('terminating', `the namespace ${namespace} is being deleted; run the command again when it is gone`);

  const current = facts.claims.find(({ name }) => name === claim);
  const isBound = facts.persistentVolumes.some(({ name, isBound }) => name === volume && isBound);
  const replaces = state === 'adopting' && isBound ? undefined : current;
  const size = facts.request.size ?? data.size ?? current?.size ?? DEFAULT_SIZE;
  let replicatedVolume: ReplicatedVolume | undefined;
  try {
    if (storageBytes(size) < storageBytes(data.size))
      return refuse('too-small', `the volume ${volume} needs --size ${data.size} or more`);
    replicatedVolume =
      kind === 'replicated' ? newObject({ ...data, nodes: readyNodes, claim, size }, facts) : undefined;
  } catch (error) {
    return refuse('invalid-size', `cannot create a volume of ${size}: ${errorMessage(error)}`);
  }
  const steps: AdoptionStep[] = [];
  if (facts.namespaces[namespace] === undefined) steps.push('namespace');
  if (kind === 'local' && data.deletedAt !== undefined) steps.push('restore');
  if (state !== 'adopting') steps.push('record');
  if (kind === 'local' && state !== 'adopting') steps.push('secure');
  if (kind === 'replicated') steps.push('revive');
  if (replaces !== undefined) steps.push('release');
  steps.push('bind', 'finish');
  const hadThisNamespace = data.claim?.startsWith(`${namespace}/`) === true;
  // Copies without an object have only the time of their last snapshot.
  const claimTime = claimTimeOf(data) || data.usedAt;
  const heir = facts.teamNamespaces?.find(
    ({ name, createdAt }) => hadThisNamespace && name === namespace && claimTime < Date.parse(createdAt),
  )?.team;
  const plan = { data, claim, size, replicatedVolume, replaces, heir, steps };
  const question = heir ? `Give this data to the team ${heir}?` : replaces && 'Replace the claim?';
  const reliesOn = { steps, replacedUid: replaces?.uid, deletedAt: data.deletedAt };
  const inheritance = {
    name: nameRisk('give-to-team', heir ?? ''),
    harm: `The data may be from an earlier namespace of this name, and the team ${heir} will be able to read it`,
    safeWay: 'To look at it first, give it a claim in another namespace, with --as',
  };
  const risks = heir === undefined ? [] : [inheritance];
  return { kind: 'adopt', ...plan, lines: describe(plan, all, facts), risks, reliesOn, question, asksScripts: true };
}

function chooseData(all: readonly UnclaimedData[], facts: AdoptionFacts): UnclaimedData | Refusal {
  const { volume, deletedClaim, as = deletedClaim } = facts.request;
  const hint = 'nestor volume list prints the data that has no claim';
  if (deletedClaim === undefined) {
    const user = facts.claims.find((claim) => claim.volume === volume)?.name;
    const cause =
      user === undefined
        ? `no machine reports data of a volume ${volume}`
        : `the claim ${user} has the volume ${volume}`;
    return all.find((data) => data.volume === volume) ?? refuse('no-data', `${cause}; ${hint}`);
  }
  const named = all.filter((data) => data.volume === (volume ?? data.volume));
  const begun = named.find(({ state, claim }) => state === 'adopting' && claim === as);
  const isTerminating = facts.claims.some((claim) => claim.name === deletedClaim && claim.isTerminating);
  // Its data is not retained yet, so the command would choose that of an earlier claim.
  if (isTerminating && begun === undefined && volume === undefined)
    return refuse(
      'claim-terminating',
      `the claim ${deletedClaim} is still being deleted; delete the pods that name it, also those that have ended, and run the command again`,
    );
  // A recovery ends the retention of replicated volumes, and `Retain` never begins one.
  const former = named.filter(
    ({ state, claim, nodes }) =>
      claim === deletedClaim && nodes.length > 0 && state !== 'superseded' && state !== 'adopting',
  );
  const deleted = former.some(({ state }) => state === 'deleted')
    ? former.filter(({ state }) => state !== 'released')
    : former;
  const chosen = begun ?? deleted[0];
  if (chosen === undefined) return refuse('no-data', `no data of a deleted claim ${deletedClaim} is retained; ${hint}`);
  if (begun !== undefined || deleted.length === 1) return chosen;
  // The latest one is often the empty claim that a controller has created after the mistake.
  const commands = deleted.map(
    (data) =>
      `\n  nestor volume undelete ${deletedClaim} --volume ${data.volume}  # ${data.state} ${data.deletedAt ?? ''}`,
  );
  return refuse(
    'ambiguous',
    `${deleted.length} deleted claims had the name ${deletedClaim}; choose one:${commands.join('')}`,
  );
}

/** Undefined if the volume has its object. */
function newObject(
  data: UnclaimedData & { claim: string; size: string },
  facts: ClaimFacts,
): ReplicatedVolume | undefined {
  if (facts.replicatedVolumes.some(({ metadata }) => metadata.name === data.volume)) return undefined;
  const copies = data.nodes.flatMap((node) =>
    (facts.unknownCopies[node] ?? [])
      .filter(({ volume }) => volume === data.volume)
      .map((copy) => [node, copy] as const),
  );
  if (copies.length === 0) throw new Error(`no ready machine has a copy of ${data.volume}`);
  const start = adoptedSpec(new Map(copies));
  const persistent = newPersistentVolume(data.volume, { capacity: { storage: data.size } }, undefined);
  const volume = newReplicatedVolume(persistent, { claim: data.claim, primary: start.primary });
  const policy = copies.find(([, copy]) => copy.policy !== undefined)?.[1].policy ?? volume.spec.policy;
  const standbys = data.nodes.filter((node) => node !== start.primary);
  return { ...volume, spec: { ...volume.spec, ...start, policy, standbys } };
}

function describe(plan: Omit<AdoptionPlan, keyof Plan>, all: readonly UnclaimedData[], facts: AdoptionFacts): string[] {
  const { data, claim, size, replaces, steps } = plan;
  const pods = facts.pods.filter((pod) => pod.claim === claim && replaces !== undefined);
  const names = (isControlled: boolean): string =>
    pods.flatMap((pod) => (pod.isControlled === isControlled ? pod.name : [])).join(', ');
  const down = Object.keys(facts.localRecords).filter((node) => !facts.readyNodes.includes(node));
  const later = all.find((one) => one.claim === claim && one.state === 'unknown' && one.usedAt > data.usedAt);
  const oldVolume = replaces?.volume === data.volume ? undefined : replaces?.volume;
  return [
    steps.includes('namespace') && `Creates the namespace ${claim.split('/')[0]}.`,
    replaces && `Deletes the claim ${claim}.`,
    oldVolume &&
      `Keeps its data in the volume ${oldVolume}. To bring it back, as root on a server: nestor volume adopt ${oldVolume}`,
    oldVolume && `To delete that data later, as root on a server: nestor volume discard ${oldVolume}`,
    names(true) && `Deletes the pods ${names(true)}, which their controllers replace.`,
    names(false) && `Deletes the pods ${names(false)}, and creates those again that have not ended.`,
    `Creates the claim ${claim} of ${size}, with the data of the volume ${data.volume} on ${someOf(data.nodes)}.`,
    later && `The volume ${later.volume} has later data of this claim.`,
    data.state !== 'deleted' && down.length > 0 && `Not ready, and may have later data: ${someOf(down)}.`,
  ]
    .filter((line): line is string => Boolean(line))
    .map(terminalText);
}
