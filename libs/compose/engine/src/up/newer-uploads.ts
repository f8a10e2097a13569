// A release runs one version of each uploaded image. Otherwise a new migration could run under the old application.
import { type ServicePlan } from '#compose';
import { type Pins, readPins, taggedName } from '#images/pins';
import { asJob, hasPods, type LiveObject, serviceOf } from '../state/project-objects';
import { type Convergence } from './convergence';
import { keepsDeployedImages, type UpRequest, withGuests } from './up-flags';

interface UploadFacts {
  readonly services: readonly ServicePlan[];
  readonly existing: readonly LiveObject[];
  readonly latest: Pins;
  readonly convergence: Convergence;
  readonly request: UpRequest;
}

/** The latest uploads of which a deployed service runs an earlier version, divided by whether this `up` deploys them. */
export function findNewerUploads(facts: UploadFacts): { taken: Pins; left: Pins } {
  const { services, existing, latest, convergence, request } = facts;
  if (keepsDeployedImages(request)) return { taken: new Map(), left: new Map() };
  const names = services.map(({ workload }) => serviceOf(workload));
  const running = existing
    .filter((one) => hasPods(one) && names.includes(serviceOf(one)))
    .flatMap((one) => [...readPins(asJob(one).spec?.template)]);
  const newer = [...latest].filter(([image, id]) => running.some(([name, other]) => name === image && other !== id));
  const built = withGuests(services).flatMap(({ build }) => taggedName(build?.tags[0] ?? '') ?? []);
  // The command's own build decides the version of a built image.
  if (request.build !== false)
    return { taken: new Map(newer.filter(([image]) => !built.includes(image))), left: new Map() };

  // With `--no-build`, services stay as they are, unless one that gets new pods anyway takes the upload.
  const ofNewPods = services
    .filter((one) => one.schedule === undefined)
    .flatMap((one) => [...readPins(convergence.preview(one).spec?.template)]);
  const isTaken = ([image, id]: readonly [string, string]): boolean =>
    (request.pull === 'always' && !built.includes(image)) ||
    ofNewPods.some(([name, other]) => name === image && other === id);
  return { taken: new Map(newer.filter(isTaken)), left: new Map(newer.filter((one) => !isTaken(one))) };
}
