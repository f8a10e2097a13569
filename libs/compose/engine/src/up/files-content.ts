import { type Manifest, type ServicePlan } from '#compose';
import { type GitHistory } from '../state/git-state';
import { type ImageFactsByName } from '../state/image-facts';
import { type UpRequest } from './up-flags';

/** What is left of a `ServicePlan` once the images are built. */
export interface PlannedService extends Pick<
  ServicePlan,
  'name' | 'workload' | 'dependencies' | 'restart' | 'volumeCopy'
> {
  readonly guests?: readonly Pick<ServicePlan, 'name' | 'volumeCopy'>[];
  /** Absent if no node has read its images. */
  readonly images?: ImageFactsByName;
}

/**
 * What `up` wants, as JSON. It says nothing about what runs now, because another release may come first.
 * A server of a later version reads it, so fields may only be added.
 */
export interface FilesContent {
  readonly type: 'files';
  /** As in `ProjectObjects`. */
  readonly files?: readonly string[];
  readonly paths?: readonly string[];
  /** Each comes after those that it depends on. */
  readonly services: readonly PlannedService[];
  /** The manifests other than the services' workloads, such as Services and Secrets. CronJobs are among them. */
  readonly objects: readonly Manifest[];
  /** The services of the CronJobs. */
  readonly scheduled?: readonly Pick<ServicePlan, 'name' | 'volumeCopy'>[];
  /** The jobs without a schedule. Their workloads from earlier files are removed. */
  readonly manualJobs?: readonly string[];
  /** The `objectId`s of other objects that stay. */
  readonly declared: readonly string[];
  /** The dependencies of all services of the files, also of those that are not selected. Names are labels. */
  readonly dependencies: Readonly<Record<string, ServicePlan['dependencies']>>;
  /** Pairs of name and ID: the versions of uploaded images that the command has chosen. */
  readonly pins: readonly (readonly [string, string])[];
  /** The latest uploads when the command ran. Absent: those at the time of each write count. */
  readonly uploads?: readonly (readonly [string, string])[];
  /** Pairs of service and image ID, on a cluster on this machine. */
  readonly localImageIds?: readonly (readonly [string, string])[];
  /** The UIDs of the claims that `--renew-anon-volumes` deletes. */
  readonly renewedClaims: readonly string[];
  /** Whether the services that are gone end before any other starts. */
  readonly removesFirst: boolean;
  /** The services whose `failure_action` rules out the automatic rollback. */
  readonly keptOnFailure: readonly string[];
  /** Absent outside a Git repository. */
  readonly history?: GitHistory;
  readonly flags: UpRequest;
}
