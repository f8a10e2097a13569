// What speaks against the rollback of a volume, of either class.
import { type ObjectKey, terminalText } from '#machinery';
import { nameRisk, type Refusal, refuse, type Risk } from '#plans';

/**
 * @param staying the claims that the volume's pods use too, and that have no snapshot of that moment
 * @param runningReleases the Compose releases that run in the claim's namespace, as text
 */
export function listRollbackRisks(
  claim: string,
  staying: readonly string[],
  runningReleases: readonly string[],
): Risk[] {
  const risks: Risk[] = staying.map((other) => ({
    name: nameRisk('mixed-state', other),
    harm: `Its pods also use ${other}, which has no snapshot of that moment, so the two may no longer match`,
  }));
  if (runningReleases.length > 0)
    risks.push({
      name: nameRisk('running-release', claim),
      harm: `A migration may go on, and lose what it has written so far, because ${terminalText(runningReleases.join(' and '))} is under way`,
      safeWay: 'Wait for its end, or run nestor compose cancel',
    });
  return risks;
}

export function refuseBarePod({ namespace, name }: ObjectKey): Refusal<'bare-pod'> {
  return refuse(
    'bare-pod',
    `the pod ${name} uses the data, and no controller would replace it; delete it first: kubectl -n ${namespace} delete pod ${name}`,
  );
}
