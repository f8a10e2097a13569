// A scheduled service has nothing to start or to wait for. So a release writes its CronJob like the objects other than workloads.
import { type Job } from '#api';
import { type Manifest, type Plan, toCronJob } from '#compose';
import { formatPins, pinAnnotation, type Pins, readPins, selectPins } from '#images/pins';
import { addDigests, imageFactsAnnotation } from '../state/image-facts';
import { asJob, type LiveObject, serviceOf } from '../state/project-objects';
import { type FactsByService } from './inspect-images';

interface ChosenImages {
  readonly pins: Pins;
  /** The latest uploads, if they are known. */
  readonly uploads: Pins | undefined;
  readonly facts: FactsByService | undefined;
  /** Whether the deployed versions count before the latest uploads. */
  readonly keepsVersions: boolean;
  readonly existing: readonly LiveObject[];
}

/** The CronJobs of a plan, with the versions and digests of their images. */
export function planCronJobs(
  { services }: Plan,
  { pins, uploads = new Map(), facts, keepsVersions, existing }: ChosenImages,
): Manifest[] {
  return services.flatMap(({ name, workload, schedule }) => {
    if (schedule === undefined) return [];
    const job = structuredClone(workload) as Manifest & Job;
    const { template = {} } = job.spec ?? {};
    const live = existing.find((one) => one.kind === 'CronJob' && serviceOf(one) === serviceOf(job));
    const deployed = keepsVersions && live ? readPins(asJob(live).spec?.template) : [];
    const versions = selectPins(template.spec, new Map([...uploads, ...deployed, ...pins]));
    if (versions.size > 0)
      Object.assign(template.metadata?.annotations ?? {}, { [pinAnnotation]: formatPins(versions) });
    const images = facts?.get(name);
    addDigests(template, ({ image = '' }) => images?.[image]?.digest);
    if (images !== undefined)
      job.metadata.annotations = { ...job.metadata.annotations, [imageFactsAnnotation]: JSON.stringify(images) };
    return toCronJob(job, schedule);
  });
}
