import { type PodSpec, type Volume, resources } from '#api';
import { controllerReference } from '#controller';
import { type DeepReadonly } from '#machinery';
import { podFromTemplate } from '#pods';
import { type RevisionView, templateOf } from '#controller/revisions';
import { claimsOf } from './claims';
import { type PodView, type SetView, labels } from './stateful-set';

const noSpec: DeepReadonly<PodSpec> = { containers: [] };

/** A new pod with the template of a revision. Its host name and subdomain give it a name in the DNS. */
export function newStatefulPod(set: SetView, revision: RevisionView, ordinal: number): PodView {
  const name = `${set.metadata?.name}-${ordinal}`;
  const reference = controllerReference(resources.statefulSets, set);
  const pod = podFromTemplate(templateOf(revision), set, reference);
  const { metadata, spec = noSpec } = pod;
  const revisionLabel = { [labels.revision]: revision.metadata?.name ?? '' };
  const named: PodView = {
    ...pod,
    metadata: { ...metadata, name, labels: { ...metadata?.labels, ...revisionLabel } },
    spec: { ...spec, hostname: name, subdomain: set.spec?.serviceName },
  };
  return withIdentity(set, named, ordinal);
}

/** Whether the pod has the labels and volumes that belong to its ordinal. An adopted pod may lack them. */
export function hasIdentity(set: SetView, { metadata, spec }: PodView, ordinal: number): boolean {
  return (
    metadata?.labels?.[labels.podName] === metadata?.name &&
    claimVolumes(set, ordinal).every(({ name, persistentVolumeClaim }) =>
      spec?.volumes?.some(
        (volume) =>
          volume.name === name && volume.persistentVolumeClaim?.claimName === persistentVolumeClaim?.claimName,
      ),
    )
  );
}

/** Adds the labels and volumes that belong to the ordinal. Claims replace volumes of the same name in the template. */
export function withIdentity(set: SetView, pod: PodView, ordinal: number): PodView {
  const claimed = claimVolumes(set, ordinal);
  const names = new Set(claimed.map(({ name }) => name));
  const { metadata, spec = noSpec } = pod;
  const volumes = [...claimed, ...(spec.volumes ?? []).filter(({ name }) => !names.has(name))];
  const identity = { [labels.podName]: metadata?.name ?? '', [labels.podIndex]: String(ordinal) };
  return {
    ...pod,
    metadata: { ...metadata, labels: { ...metadata?.labels, ...identity } },
    spec: { ...spec, ...(volumes.length === 0 ? {} : { volumes }) },
  };
}

function claimVolumes(set: SetView, ordinal: number): DeepReadonly<Volume>[] {
  return [...claimsOf(set, ordinal)].map(([name, { metadata }]) => ({
    name,
    persistentVolumeClaim: { claimName: metadata?.name ?? '' },
  }));
}
