import { type PodSpec, type PodTemplateSpec, type Resource, resources } from '#api';
import { type ObjectClient } from '#client';
import { annotatePins, completePins, imageNamesOf, type Pins, readPins } from '#images/pins';
import { type DeepReadonly, errorMessage, ignoring, type KubernetesObject } from '#machinery';

/** What Deployments, StatefulSets and DaemonSets have in common. */
interface Workload extends KubernetesObject {
  readonly spec?: {
    readonly template?: PodTemplateSpec;
    readonly paused?: boolean;
    readonly updateStrategy?: { readonly type?: string };
  };
}

export interface Uploads {
  readonly namespace: string;
  readonly uploaded: Pins;
}

export interface Restarts {
  /** A line for each workload that uses one of the images, and for each pod without an owner. */
  readonly lines: readonly string[];
  /** A line for each workload that the API did not allow to restart. */
  readonly failures: readonly string[];
}

/**
 * Restarts the Deployments, StatefulSets and DaemonSets that use one of the images, as `kubectl rollout restart`
 * does. Does not wait for their new pods.
 * @param images normalized names
 * @param uploads limits it to the workloads of one namespace that run another version, and pins them to these uploads
 */
export async function restartWorkloads(
  client: ObjectClient,
  images: readonly string[],
  now: number,
  uploads?: Uploads,
): Promise<Restarts> {
  const scope = uploads?.namespace;
  const lines: string[] = [];
  const failures: string[] = [];
  const isAffected = (spec: DeepReadonly<PodSpec> | undefined): boolean =>
    imageNamesOf(spec).some((image) => images.includes(image));
  // With milliseconds, because two builds may end within a second.
  const annotations = { 'kubectl.kubernetes.io/restartedAt': new Date(now).toISOString() };
  const kinds = [resources.deployments, resources.statefulSets, resources.daemonSets] as readonly Resource<Workload>[];
  for (const kind of kinds) {
    for (const { metadata: { namespace = '', name = '' } = {}, spec } of (await client.list(kind, { namespace: scope }))
      .items) {
      if (!isAffected(spec?.template?.spec)) continue;
      const shown = `${kind.kind.toLowerCase()}/${name} in ${namespace}`;
      const pins = readPins(spec?.template);
      const used = imageNamesOf(spec?.template?.spec).filter((image) => images.includes(image));
      // A second revision with the same code would make `kubectl rollout undo` change nothing.
      if (uploads !== undefined && used.every((image) => pins.get(image) === uploads.uploaded.get(image))) {
        lines.push(`Not restarted: ${shown} has this version already`);
        continue;
      }
      try {
        // Admission would choose the latest upload, which may be somebody else's by now.
        const versions =
          uploads && annotatePins(await completePins(client, namespace, spec?.template?.spec, uploads.uploaded));
        const patch = { spec: { template: { metadata: { annotations: { ...annotations, ...versions } } } } };
        await ignoring(
          client.patch(kind, { namespace, name }, 'merge', patch, { fieldManager: 'kubectl-rollout' }),
          'NotFound',
        );
      } catch (error) {
        failures.push(`cannot restart ${shown}: ${errorMessage(error)}`);
        continue;
      }
      if (spec?.paused) lines.push(`Not restarted yet: ${shown} is paused`);
      else if (spec?.updateStrategy?.type === 'OnDelete')
        lines.push(`Not restarted yet: ${shown} waits for its pods to be deleted`);
      else lines.push(`Restarted ${shown}`);
    }
  }
  const running = await client.list(resources.pods, { namespace: scope, fieldSelector: 'status.phase=Running' });
  for (const { metadata, spec } of running.items) {
    if (isAffected(spec) && !metadata?.ownerReferences?.length)
      lines.push(`Not restarted: pod/${metadata?.name} in ${metadata?.namespace} has no controller; create it again`);
  }
  return { lines, failures };
}
