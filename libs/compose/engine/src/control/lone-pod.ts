// A pod that runs with the settings of a service, but is none of its replicas.
import { randomBytes } from 'node:crypto';
import { type NetworkPolicy, type Pod, type PodSpec, resources } from '#api';
import { labelValue, type Manifest, oneOffLabel, roleLabel, serviceLabel } from '#compose';
import { type LiveObject, type ProjectObjects } from '../state/project-objects';

export interface LonePod {
  readonly name: string;
  readonly service: string;
  /** For `roleLabel`. */
  readonly role: string;
  readonly metadata: Pod['metadata'];
  readonly spec: PodSpec;
  /** The pod gets its own copies of these before it starts, and they are deleted with it. */
  readonly policies: readonly NetworkPolicy[];
  readonly secrets?: readonly Manifest[];
}

/** Creates the pod. It lacks the service's label, so it gets none of the replicas' traffic. */
export async function createLonePod(objects: ProjectObjects, given: LonePod): Promise<LiveObject> {
  const { client, namespace } = objects;
  const { name, service, role, metadata, spec, policies, secrets = [] } = given;
  const { [serviceLabel]: _, ...labels } = metadata?.labels ?? {};
  const matchLabels = { 'compose.nestor.dev/run': name };
  const isGated = policies.length + secrets.length > 0;
  const manifest: Manifest & Pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      namespace,
      labels: { ...labels, ...matchLabels, [roleLabel]: role, [oneOffLabel]: labelValue(service) },
      annotations: metadata?.annotations,
    },
    spec: { ...spec, schedulingGates: isGated ? [{ name: 'compose.nestor.dev/policies' }] : undefined },
  };
  await objects.apply(manifest);
  const pod = { ...(await client.get(resources.pods, { namespace, name })), kind: 'Pod' };
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Pod', name, uid: pod.metadata?.uid ?? '' }];
  const id = randomBytes(3).toString('hex');
  for (const policy of policies)
    await client.create(resources.networkPolicies, {
      metadata: { name: `${policy.metadata?.name}-run-${id}`, namespace, ownerReferences },
      spec: { ...policy.spec, podSelector: { matchLabels } },
    });
  for (const secret of secrets)
    await client.create(resources.secrets, {
      ...secret,
      metadata: { name: secret.metadata.name, namespace, ownerReferences },
    });
  if (isGated) await objects.patch(pod, { spec: { schedulingGates: null } });
  return pod;
}
