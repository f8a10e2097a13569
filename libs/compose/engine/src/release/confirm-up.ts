import { type Project } from '#compose';
import { type PlanFlags, runPlan } from '#plans';
import { selectAnonymousVolumes } from '../control/removal';
import { type LiveObject } from '../state/project-objects';
import { describeClaimDeletions } from '../state/retained-data';
import { planDialog, type Session } from '../state/session';
import { isRecreated, type UpRequest } from './up-flags';

/** Has the deletions of `up --renew-anon-volumes` confirmed before anything is built, and then calls `start`. Any other `up` deletes no volume. */
export function confirmUp(
  session: Session,
  project: Project,
  request: UpRequest & PlanFlags,
  start: () => Promise<void>,
): Promise<void> {
  const services = request.deps === false && request.named.length > 0 ? request.named : project.selected;
  return runPlan(planDialog(session), request, {
    collect: async () => {
      const claims = request.renewAnonVolumes === true ? await findRenewedClaims(session, services, request) : [];
      return { claims, deletes: await describeClaimDeletions(session, claims) };
    },
    plan: ({ claims, deletes }) => ({
      kind: 'compose-up',
      lines: [
        `This creates or updates ${services.join(', ')}, and removes the services that the files no longer have.`,
      ],
      deletes,
      keeps: [deletes.length > 0 ? 'all other volumes' : 'all volumes'],
      reliesOn: claims.map(({ metadata }) => metadata?.uid),
      question: deletes.length > 0 ? 'Delete these volumes?' : undefined,
    }),
    apply: start,
    isQuiet: true,
  });
}

async function findRenewedClaims(
  { objects }: Session,
  services: readonly string[],
  request: UpRequest,
): Promise<LiveObject[]> {
  const recreated = services.filter((name) => isRecreated(name, request));
  return selectAnonymousVolumes(objects, await objects.owned(), recreated).claims;
}
