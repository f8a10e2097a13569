import { type Project } from '#compose';
import { type PlanFlags, runPlan } from '#plans';
import { selectAnonymousVolumes } from '../control/removal';
import { describeNewData } from '../copies/seed-copy';
import { type LiveObject } from '../state/project-objects';
import { describeClaimDeletions } from '../state/retained-data';
import { describeProject, isProductionCluster, planDialog, type Session } from '../state/session';
import { formatChanges } from '../up/describe-changes';
import { isRecreated, type UpRequest } from '../up/up-flags';
import { previewUp, type ReleasePreview } from './up';

/**
 * Has the deletions of `up --renew-anon-volumes` confirmed before anything is built, and then calls `start`. Any other `up` deletes no volume.
 * @returns the plan of a dry run
 */
export async function confirmUp(
  session: Session,
  project: Project,
  request: UpRequest & PlanFlags,
  start: () => Promise<void>,
): Promise<ReleasePreview | undefined> {
  const services = request.deps === false && request.named.length > 0 ? request.named : project.selected;
  const preview = request.dryRun ? await previewUp(session, project, request) : undefined;
  const lines = preview
    ? await formatPreview(session, project, request, { preview, services })
    : [`This creates or updates ${services.join(', ')}, and removes the services that the files no longer have.`];
  await runPlan(planDialog(session), request, {
    collect: async () => {
      const claims = request.renewAnonVolumes === true ? await findRenewedClaims(session, services, request) : [];
      return { claims, deletes: await describeClaimDeletions(session, claims) };
    },
    plan: ({ claims, deletes }) => ({
      kind: 'compose-up',
      lines,
      risks: preview?.risks,
      deletes,
      keeps: [deletes.length > 0 ? 'all other volumes' : 'all volumes'],
      reliesOn: claims.map(({ metadata }) => metadata?.uid),
      question: deletes.length > 0 ? 'Delete these volumes?' : undefined,
    }),
    apply: start,
    isQuiet: true,
  });
  return preview;
}

async function formatPreview(
  session: Session,
  project: Project,
  request: UpRequest,
  { preview, services }: { readonly preview: ReleasePreview; readonly services: readonly string[] },
): Promise<string[]> {
  const built = services.filter((name) => project.services[name]?.build && request.build !== false);
  return [
    `Plan for ${describeProject(session)} in the namespace ${session.objects.namespace}:`,
    ...formatChanges(preview).map((line) => `  ${session.reporter.escape(line)}`),
    ...(await describeNewData(session, project, request.emptyVolumes === true)),
    isProductionCluster(session.cluster)
      ? 'A dry run reads no new image, so it shows the deployed digest of a tag that has moved. If a new image has a VOLUME, its service stops before the new version starts.'
      : 'A dry run pulls nothing, so it plans with the images that the cluster has.',
    ...(built.length > 0
      ? [`A dry run builds nothing. If their images change, these are replaced too: ${built.join(', ')}.`]
      : []),
  ];
}

async function findRenewedClaims(
  { objects }: Session,
  services: readonly string[],
  request: UpRequest,
): Promise<LiveObject[]> {
  const recreated = services.filter((name) => isRecreated(name, request));
  return selectAnonymousVolumes(objects, await objects.owned(), recreated).claims;
}
