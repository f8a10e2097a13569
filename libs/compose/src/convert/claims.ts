import { type PersistentVolumeClaim, type Pod, type PodSpec } from '#api';
import { digestOf, labelValue, objectName, projectLabel, roleLabel, volumeAnnotation } from '../labels';
import { type Mount } from '../load/keys';
import { ComposeError, positionOf } from '../problems';
import { containersOf, networkOwnerOf, type Project } from '../project';
import {
  byteQuantity,
  isProduction,
  type Manifest,
  resourceMetadata,
  type ServiceContext,
  simulatedEndOf,
  type Target,
} from './context';

const MIB = 1024 ** 2;
const CLAIM_BYTES = 10 * 1024 * MIB;
/** How many claims without a size fit into a small quota. */
const CLAIMS_PER_QUOTA = 10;

/** On a claim for which the file has settings: `ClaimSettings` as JSON. */
export const claimSettingsAnnotation = 'compose.nestor.dev/settings';

/** Tells what the file has set from defaults, and from what others have added to the claim. */
export interface ClaimSettings {
  /** `x-nestor.size`, as a quantity. */
  readonly size?: string;
  /** The keys of `labels`. Those whose values no label can hold are annotations. */
  readonly labels?: readonly string[];
}

/** A mount of a claim that starts with what the image has at `mountPath`. */
export interface ImageContent {
  readonly claimName: string;
  readonly mountPath: string;
}

/** As in Docker, a volume keeps its data under a new key if its `name` is the old one. */
export function claimNameOf(project: Project, key: string, existing: Target['claims'] = new Map()): string {
  const defaultName = `${project.name}_${key}`;
  const volume = project.volumes[key]?.name ?? defaultName;
  const name = volume === defaultName ? objectName(key, Object.keys(project.volumes)) : objectName(volume);
  if (existing.get(name) === volume) return name;
  // A copy that someone has made of a claim has the same annotation, so only names that `up` gives count.
  const earlierNames = [volume, volume.slice(project.name.length + 1)].map((one) => objectName(one));
  return earlierNames.find((earlier) => existing.get(earlier) === volume) ?? name;
}

/** @param volume `SERVICE:PATH` */
export function anonymousClaimName(volume: string): string {
  return `${objectName(volume)}-${digestOf(volume, 6)}`;
}

/** The claim of a named volume, or of an anonymous one of `owner`. @throws ComposeError */
export function claimOf(owner: ServiceContext, { source, target }: Mount): Manifest & PersistentVolumeClaim {
  const volume = source ? owner.project.volumes[source] : undefined;
  const anonymous = `${owner.name}:${target}`;
  const name = source ? claimNameOf(owner.project, source, owner.target.claims) : anonymousClaimName(anonymous);
  const metadata = resourceMetadata(owner.parent, name, volume ?? {});
  const hasSettings = isProduction(owner.target) || owner.target.isTeam;
  const { class: storageClassName, size } = (hasSettings && volume?.['x-nestor']) || {};
  const share = Math.floor((owner.target.storageQuota ?? Infinity) / CLAIMS_PER_QUOTA / MIB) * MIB;
  const storage = byteQuantity(size || Math.min(CLAIM_BYTES, share || MIB));
  if (volume?.external && (size || storageClassName))
    throw new ComposeError(
      positionOf(volume, 'x-nestor'),
      `volumes.${source}: up does not change an external volume, so x-nestor has no effect; remove one of the two keys`,
    );
  const settings: ClaimSettings = {
    ...(size && { size: storage }),
    ...(volume?.labels && { labels: Object.keys(volume.labels) }),
  };
  const isRecorded = owner.target.isManaged && Object.keys(settings).length > 0;
  const annotations = {
    ...metadata.annotations,
    [volumeAnnotation]: volume?.name ?? anonymous,
    ...(isRecorded && { [claimSettingsAnnotation]: JSON.stringify(settings) }),
  };
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { ...metadata, annotations },
    spec: {
      accessModes: ['ReadWriteOnce'],
      storageClassName,
      resources: { requests: { storage } },
    },
  };
}

/** The services that must run on one node with this one, because they share volumes or a pod, directly or through others. It is among them. */
export function volumeGroupOf({ services }: Project, name: string): string[] {
  const sharedBy = (one: string): string[] => [
    `service ${one}`,
    `service ${networkOwnerOf(services, one)}`,
    ...(services[one]?.volumes_from ?? []).map((source) => `service ${source.split(':')[0]}`),
    ...containersOf(services[one] ?? {})
      .flatMap(({ volumes = [] }) => volumes)
      .flatMap(({ type, source }) => (type === 'volume' && source ? [source] : [])),
  ];
  const group = new Set([name]);
  for (const member of group) {
    const shared = sharedBy(member);
    for (const other of Object.keys(services))
      if (sharedBy(other).some((one) => shared.includes(one))) group.add(other);
  }
  return [...group].sort();
}

/** Takes pairs of a directory of the image and a volume. Copies content, owner and mode to each volume that is empty. */
const copyScript = `
is_empty() {
  for entry in "$1"/* "$1"/.[!.]* "$1"/..?*; do
    if [ "$entry" != "$1/lost+found" ] && { [ -e "$entry" ] || [ -L "$entry" ]; }; then return 1; fi
  done
}
while [ "$#" -gt 0 ]; do
  if [ -d "$1" ] && is_empty "$2"; then cp -a "$1/." "$2/" || exit 1; fi
  shift 2
done`;

/**
 * A pod that fills new volumes from a service's image, as Docker does. It is not an init container, so that an image without a shell
 * can still start.
 * @param claimNames all claims that must end up on its node
 */
export function volumeCopyPodOf(
  context: ServiceContext,
  { containers: [main], affinity }: PodSpec,
  contents: readonly ImageContent[],
  claimNames: readonly string[],
): Manifest & Pod {
  const pathOf = (claimName: string): string => `/nestor-volumes/${claimName}`;
  const container = {
    name: 'copy',
    image: main?.image,
    imagePullPolicy: main?.imagePullPolicy,
    command: ['sh', '-c', copyScript, 'sh', ...contents.flatMap((one) => [one.mountPath, pathOf(one.claimName)])],
    volumeMounts: claimNames.map((name) => ({ name, mountPath: pathOf(name) })),
    securityContext: { runAsUser: 0 },
    terminationMessagePolicy: 'FallbackToLogsOnError',
  };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      ...context.metadata(`${context.objectName}-volumes`),
      labels: { [projectLabel]: labelValue(context.project.name), [roleLabel]: 'volume-copy' },
      annotations: simulatedEndOf(context.target),
    },
    spec: {
      restartPolicy: 'Never',
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      terminationGracePeriodSeconds: 1,
      affinity: { nodeAffinity: affinity?.nodeAffinity },
      containers: [container],
      volumes: claimNames.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } })),
    },
  };
}
