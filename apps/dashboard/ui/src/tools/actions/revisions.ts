import { type KubernetesObject, patchTypes, type ResourceType } from '../../kubernetes';
import { type ActionObject, type PodTemplate } from '../common/workload';

/** One revision in the rollout history of a workload. */
export interface Revision {
  number: number;
  createdAt?: string;
  /** `kubernetes.io/change-cause` */
  cause?: string;
  isCurrent: boolean;
  template: PodTemplate;
  /** What `kubectl rollout undo` sends to return to this revision. */
  patch: { contentType: string; body: unknown };
}

interface ControllerRevision extends KubernetesObject {
  revision: number;
  data?: { spec?: { template?: PodTemplate & { $patch?: string } } };
}

const causeAnnotation = 'kubernetes.io/change-cause';
const revisionAnnotation = 'deployment.kubernetes.io/revision';
const hashLabel = 'pod-template-hash';
const ownAnnotations = [
  'kubectl.kubernetes.io/last-applied-configuration',
  revisionAnnotation,
  'deployment.kubernetes.io/revision-history',
  'deployment.kubernetes.io/desired-replicas',
  'deployment.kubernetes.io/max-replicas',
  'deprecated.deployment.rollback.to',
];

/** Where the revisions of a kind are stored. */
export function revisionResource({ kind }: ResourceType): string {
  return kind === 'Deployment' ? 'replicasets' : 'controllerrevisions';
}

/** The revisions of a Deployment, StatefulSet or DaemonSet, latest first. Ignores objects that the workload does not control. */
export function revisionsOf(workload: ActionObject, objects: readonly KubernetesObject[]): Revision[] {
  const owned = objects.filter(({ metadata }) =>
    metadata.ownerReferences?.some(({ uid, controller }) => controller && uid === workload.metadata.uid),
  );
  const revisions = owned.map((object) =>
    'revision' in object
      ? fromControllerRevision(object as ControllerRevision)
      : fromReplicaSet(object as ActionObject, workload),
  );
  revisions.sort((a, b) => b.number - a.number);
  // The controller gives the template in use the highest number.
  return revisions.map((revision, index) => ({ ...revision, isCurrent: index === 0 }));
}

function fromReplicaSet({ metadata, spec }: ActionObject, deployment: ActionObject): Revision {
  const { [hashLabel]: _, ...labels } = spec?.template?.metadata?.labels ?? {};
  const template = { ...spec?.template, metadata: { ...spec?.template?.metadata, labels } };
  // kubectl restores the annotations, too, except for those that describe the Deployment of today.
  const entries = (object: ActionObject, isKept: boolean) =>
    Object.entries(object.metadata.annotations ?? {}).filter(([name]) => ownAnnotations.includes(name) === isKept);
  const annotations = Object.fromEntries([...entries(deployment, true), ...entries({ metadata, spec }, false)]);
  return {
    number: Number(metadata.annotations?.[revisionAnnotation] ?? 0),
    createdAt: metadata.creationTimestamp,
    cause: metadata.annotations?.[causeAnnotation],
    isCurrent: false,
    template,
    patch: {
      contentType: patchTypes.json,
      body: [
        { op: 'replace', path: '/spec/template', value: template },
        { op: 'add', path: '/metadata/annotations', value: annotations },
      ],
    },
  };
}

function fromControllerRevision({ metadata, revision, data }: ControllerRevision): Revision {
  const { $patch: _, ...template } = data?.spec?.template ?? {};
  return {
    number: revision,
    createdAt: metadata.creationTimestamp,
    cause: metadata.annotations?.[causeAnnotation],
    isCurrent: false,
    template,
    patch: { contentType: patchTypes.strategic, body: data },
  };
}
