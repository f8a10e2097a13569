import { type ResourceQuota, resources } from '#api';
import { type ObjectClient } from '#client';
import { ClusterTeams } from '#cluster';
import { compareQuantities, parseQuantity, UserError } from '#machinery';
import { teamOf } from '#teams';
import { describeLimits, NAMESPACES, QUOTAS, raisedAnnotation } from './object-rules';
import { type Step } from './plan';
import { writeObjects } from './write-objects';

/**
 * Writes the Namespace, and the missing quota, LimitRange and policies of its team, and waits until they are in effect. Call it before
 * anything else is restored: whatever fails later, the team then has its limits.
 * @returns the steps that are left
 * @throws UserError
 */
export async function writeNamespace<Kind extends Step>(client: ObjectClient, steps: readonly Kind[]): Promise<Kind[]> {
  const name = steps.find(({ saved }) => saved.resource === NAMESPACES)?.manifest.metadata?.name;
  if (name === undefined) return [...steps];
  // Existing limits are replaced last, because those in the backup may be too low for the objects that were added since.
  const isFirst = ({ saved, action, isTeamLimit }: Step): boolean =>
    saved.resource === NAMESPACES || (isTeamLimit === true && action === 'create');
  const first = steps.filter(isFirst).map((step) => raiseQuota(step) ?? step);
  // Without a signal, so that Ctrl+C does not separate the Namespace from its limits.
  const failures = await writeObjects(client, first);
  if (failures.length > 0) throw new UserError(`cannot set up the namespace ${name}: ${failures.join('; ')}`);
  if (teamOf(await client.get(resources.namespaces, { namespace: '', name })) !== undefined)
    await new ClusterTeams(client).waitUntilInEffect(name);
  return steps.flatMap((step) => {
    if (!isFirst(step)) return step;
    return raiseQuota(step) === undefined ? [] : { ...step, action: 'replace' as const };
  });
}

/**
 * A team is above its quota after an administrator has lowered that. Its objects must still return, so until the end of the restore
 * the quota allows what was in use.
 * @returns undefined unless the step is for such a quota
 */
function raiseQuota(step: Step): Step | undefined {
  if (step.saved.resource !== QUOTAS) return undefined;
  const { spec, status } = step.saved.object as ResourceQuota;
  const exceeded = Object.entries(status?.used ?? {}).filter(([name, used]) => {
    const limit = spec?.hard?.[name];
    return limit !== undefined && compareQuantities(parseQuantity(used), parseQuantity(limit)) > 0;
  });
  if (exceeded.length === 0) return undefined;
  const raised = { spec: { ...spec, hard: { ...spec?.hard, ...Object.fromEntries(exceeded) } } };
  const { metadata } = step.manifest;
  const annotations = { ...metadata?.annotations, [raisedAnnotation]: describeLimits(raised) };
  return { ...step, manifest: { ...step.manifest, ...raised, metadata: { ...metadata, annotations } } };
}
