// A release runs one version of each uploaded image. Otherwise a new migration could run under the old application.
import { type ServicePlan, type Note } from '#compose';
import { type Pins, readPins, taggedName } from '#images/pins';
import { asJob, hasPods, type LiveObject, serviceOf } from '../state/project-objects';
import { type Convergence } from './convergence';
import { keepsDeployedImages, type UpRequest, withGuests } from './up-flags';

interface UploadFacts {
  /** The services that the command has selected. */
  readonly services: readonly ServicePlan[];
  readonly existing: readonly LiveObject[];
  readonly latest: Pins;
  readonly convergence: Convergence;
  readonly request: UpRequest;
}

/** What `up` does with each image that was uploaded again after a selected service was deployed. */
interface UploadChoice {
  /** The versions that all selected services get. */
  readonly taken: Pins;
  /** The deployed versions that `--no-build` leaves. */
  readonly left: Pins;
}

export function chooseUploads({ services, existing, latest, convergence, request }: UploadFacts): UploadChoice {
  const taken = new Map<string, string>();
  const left = new Map<string, string>();
  if (keepsDeployedImages(request)) return { taken, left };
  const names = services.map(({ workload }) => serviceOf(workload));
  const selected = existing.filter((one) => hasPods(one) && names.includes(serviceOf(one)));
  const built = withGuests(services).map(({ build }) => taggedName(build?.tags[0] ?? ''));
  const planned = services
    .filter(({ schedule }) => schedule === undefined)
    .map((one) => readPins(convergence.preview(one).spec?.template));
  for (const [image, id] of latest) {
    const deployed = selected.map((one) => readVersion(one, image)).find((one) => one !== undefined && one !== id);
    if (deployed === undefined) continue;
    if (request.build === false) {
      const isTaken = request.pull === 'always' || planned.some((pins) => pins.get(image) === id);
      if (isTaken) taken.set(image, id);
      else left.set(image, deployed);
    } else if (!built.includes(image)) taken.set(image, id);
    // The command's own build decides the version of a built image, and a dry run builds nothing.
    else if (request.dryRun === true) taken.set(image, deployed);
  }
  return { taken, left };
}

/** Notes the services that keep an earlier upload, because of `--no-build` or because the command has not selected them. */
export function reportEarlierUploads(
  { services, existing, latest }: UploadFacts,
  { taken, left }: UploadChoice,
  note: Note,
): void {
  const selected = services.map(({ workload }) => serviceOf(workload));
  for (const [image, id] of latest) {
    if (!left.has(image) && taken.get(image) !== id) continue;
    const names = existing
      .filter((one) => hasPods(one) && (readVersion(one, image) ?? id) !== id)
      .map(serviceOf)
      .filter((name) => left.has(image) || !selected.includes(name));
    if (names.length === 0) continue;
    const command = `nestor compose up --no-build --no-deps --pull always ${names.join(' ')}`;
    note(undefined, `${image} has a newer upload than the one in ${names.join(', ')}; to deploy it, run: ${command}`);
  }
}

function readVersion(workload: LiveObject, image: string): string | undefined {
  return readPins(asJob(workload).spec?.template).get(image);
}
