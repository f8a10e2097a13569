import { type PersistentVolume, type PersistentVolumeSpec } from '#api';
import { type DeepReadonly, field, type FieldError, FieldPath } from '#machinery';
import { validateNodeSelector } from '../pods/affinity-validation';
import { positiveQuantity, validateAccessModes } from '../pods/claim-spec-validation';
import { volumeWarnings } from './volume-warnings';
import { validateDriverName } from '../pods/volume-parts-validation';
import { needs, validateHostPath, validateNfs } from '../pods/volume-source-validation';
import {
  count,
  dnsLabel,
  dnsSubdomain,
  isUnset,
  localPath,
  noBacksteps,
  optionalOneOf,
  required,
  sameValue,
  type Validation,
} from '../validation/checks';
import { goStruct } from '../validation/go-struct';
import { unifiedDiff } from '../validation/unified-diff';

const spec = FieldPath.of('spec');
type Spec = DeepReadonly<PersistentVolumeSpec>;

export const persistentVolumeValidation: Validation<PersistentVolume> = {
  validateCreate: validateVolume,
  validateUpdate: validateVolumeUpdate,
  warningsOnCreate: volumeWarnings,
  warningsOnUpdate: volumeWarnings,
};

type SourceName = keyof PersistentVolumeSpec;
type Source = readonly [SourceName, (own: Spec, path: FieldPath) => FieldError[]];

/** All volume sources in upstream's order. A volume must have exactly one. */
const sources: readonly Source[] = [
  ['hostPath', validateHostPath],
  needs('gcePersistentDisk', 'pdName'),
  needs('awsElasticBlockStore', 'volumeID'),
  needs('glusterfs', 'endpoints', 'path'),
  needs('flocker'),
  ['nfs', ({ nfs }, path) => validateNfs(nfs ?? {}, path)],
  needs('rbd', 'monitors', 'image'),
  needs('quobyte', 'registry', 'volume'),
  needs('cephfs', 'monitors'),
  needs('iscsi', 'targetPortal', 'iqn'),
  needs('cinder', 'volumeID'),
  needs('fc'),
  needs('flexVolume', 'driver'),
  needs('azureFile', 'secretName', 'shareName'),
  needs('vsphereVolume', 'volumePath'),
  needs('photonPersistentDisk', 'pdID'),
  needs('portworxVolume', 'volumeID'),
  needs('azureDisk', 'diskName', 'diskURI'),
  needs('scaleIO', 'gateway', 'system', 'volumeName'),
  ['local', validateLocal],
  needs('storageos', 'volumeName'),
  [
    'csi',
    ({ csi }, path) => [
      ...validateDriverName(csi?.driver, path.child('driver')),
      ...required(csi?.volumeHandle, path.child('volumeHandle')),
      ...csiSecrets.flatMap((name) => validateSecretReference(csi?.[name], path.child(name))),
    ],
  ],
];

const csiSecrets = [
  'controllerPublishSecretRef',
  'controllerExpandSecretRef',
  'nodePublishSecretRef',
  'nodeExpandSecretRef',
] as const;

function validateSecretReference(
  reference: DeepReadonly<{ name?: string; namespace?: string }> | undefined,
  path: FieldPath,
): FieldError[] {
  if (reference === undefined) return [];
  const { name = '', namespace = '' } = reference;
  return [
    ...(name === '' ? [field.required(path.child('name'))] : dnsSubdomain(name, path.child('name'))),
    ...(namespace === '' ? [field.required(path.child('namespace'))] : dnsLabel(namespace, path.child('namespace'))),
  ];
}

function validateLocal(own: Spec, path: FieldPath): FieldError[] {
  const place = path.child('path');
  const target = own.local?.path ?? '';
  if (target === '') return [field.required(place)];
  const errors = target.startsWith('/') ? noBacksteps(target, place) : localPath(target, place);
  if (own.nodeAffinity === undefined) {
    errors.push(field.required(spec.child('nodeAffinity'), 'Local volume requires node affinity'));
  }
  return errors;
}

const reclaimPolicies = ['Delete', 'Recycle', 'Retain'];

function validateVolume({ spec: own = {} }: DeepReadonly<PersistentVolume>): FieldError[] {
  return [...validateVolumeSpec(own), ...validateAttributesClass(own)];
}

function validateAttributesClass({ volumeAttributesClassName: name, csi }: Spec): FieldError[] {
  if (name === undefined) return [];
  const path = spec.child('volumeAttributesClassName');
  const errors = name === '' ? [field.required(path, 'an empty string is disallowed')] : dnsSubdomain(name, path);
  if (csi !== undefined) return errors;
  return [...errors, field.required(spec.child('csi'), 'has to be specified when using volumeAttributesClassName')];
}

/** Validates the volume of a VolumeAttachment without PersistentVolume, which can only be a CSI volume. */
export function validateInlineVolume(own: Spec, path: FieldPath): FieldError[] {
  const context = 'in the context of inline volumes';
  const forbid = (name: SourceName, text = `may not be specified ${context}`): FieldError =>
    field.forbidden(path.child(name), text);
  const errors: FieldError[] = [];
  if (own.claimRef !== undefined) errors.push(forbid('claimRef'));
  if (own.capacity !== undefined) errors.push(forbid('capacity'));
  if (own.csi === undefined) errors.push(field.required(path.child('csi'), `has to be specified ${context}`));
  if (isUnset(own.accessModes)) errors.push(field.required(path.child('accessModes')));
  errors.push(...validateAccessModes(own.accessModes, path.child('accessModes')));
  if (!isUnset(own.persistentVolumeReclaimPolicy) && own.persistentVolumeReclaimPolicy !== 'Retain') {
    errors.push(forbid('persistentVolumeReclaimPolicy', `may only be Retain ${context}`));
  }
  if (own.nodeAffinity !== undefined) errors.push(forbid('nodeAffinity'));
  errors.push(...validateSources(own, path));
  if (!isUnset(own.storageClassName)) errors.push(forbid('storageClassName'));
  if (own.volumeMode !== undefined && own.volumeMode !== 'Filesystem') {
    errors.push(forbid('volumeMode', `may not specify volumeMode other than Filesystem ${context}`));
  }
  return errors;
}

function validateVolumeSpec(own: Spec): FieldError[] {
  const errors = isUnset(own.accessModes) ? [field.required(spec.child('accessModes'))] : [];
  errors.push(...validateAccessModes(own.accessModes, spec.child('accessModes')), ...validateCapacity(own));
  errors.push(
    ...optionalOneOf(own.persistentVolumeReclaimPolicy, reclaimPolicies, spec.child('persistentVolumeReclaimPolicy')),
  );
  const affinity = own.nodeAffinity?.required;
  if (own.nodeAffinity !== undefined) {
    const place = spec.child('nodeAffinity', 'required');
    errors.push(
      ...(affinity === undefined
        ? [field.required(place, 'must specify required node constraints')]
        : validateNodeSelector(affinity, place)),
    );
  }
  errors.push(...validateSources(own, spec));
  if (own.hostPath?.path === '/' && own.persistentVolumeReclaimPolicy === 'Recycle') {
    const text = "may not be 'recycle' for a hostPath mount of '/'";
    errors.push(field.forbidden(spec.child('persistentVolumeReclaimPolicy'), text));
  }
  if (!isUnset(own.storageClassName))
    errors.push(...dnsSubdomain(own.storageClassName ?? '', spec.child('storageClassName')));
  return [...errors, ...optionalOneOf(own.volumeMode, ['Block', 'Filesystem'], spec.child('volumeMode'))];
}

function validateCapacity({ capacity }: Spec): FieldError[] {
  const path = spec.child('capacity');
  const names = Object.keys(capacity ?? {});
  const errors = names.length === 0 ? [field.required(path)] : [];
  if (capacity?.['storage'] === undefined || names.length > 1) {
    // Upstream's error shows the whole capacity, with sorted keys.
    const sorted = capacity && Object.fromEntries(Object.entries(capacity).sort(([a], [b]) => (a < b ? -1 : 1)));
    const shown = field.invalid(path, sorted, '').message.replace('Invalid value', 'Unsupported value');
    const unsupported = field.notSupported(path, '', ['storage']);
    errors.push({ ...unsupported, message: `${shown}: supported values: "storage"` });
  }
  for (const [name, value] of Object.entries(capacity ?? {})) errors.push(...positiveQuantity(value, path.key(name)));
  return errors;
}

function validateSources(own: Spec, path: FieldPath): FieldError[] {
  const used = sources.filter(([name]) => own[name] !== undefined);
  if (count(used) === 0) return [field.required(path, 'must specify a volume type')];
  return used.flatMap(([name, validate], index) =>
    // Upstream tolerates a FlexVolume as second source.
    index === 0 || name === 'flexVolume'
      ? validate(own, path.child(name))
      : [field.forbidden(path.child(upstreamNames[name] ?? name), 'may not specify more than 1 volume type')],
  );
}

/** Names in upstream's errors that differ from the field. */
const upstreamNames: Partial<Readonly<Record<SourceName, string>>> = { cephfs: 'cephFS' };

function validateVolumeUpdate(
  volume: DeepReadonly<PersistentVolume>,
  old: DeepReadonly<PersistentVolume>,
): FieldError[] {
  const errors = validateVolume(volume);
  const source = goStruct(volume.spec ?? {}, 'PersistentVolumeSource');
  const before = goStruct(old.spec ?? {}, 'PersistentVolumeSource');
  if (!sameValue(source, before)) {
    const text = `spec.persistentvolumesource is immutable after creation\n${unifiedDiff(before, source)}`;
    errors.push(field.forbidden(spec.child('persistentvolumesource'), text));
  }
  if (!sameValue(volume.spec?.volumeMode, old.spec?.volumeMode)) {
    errors.push(field.invalid('volumeMode', volume.spec?.volumeMode, 'field is immutable'));
  }
  if (old.spec?.nodeAffinity !== undefined && !sameValue(volume.spec?.nodeAffinity, old.spec.nodeAffinity)) {
    const text = 'field is immutable, except for updating from beta label to GA';
    errors.push(field.invalid('nodeAffinity', volume.spec?.nodeAffinity, text));
  }
  if (old.spec?.volumeAttributesClassName !== undefined && volume.spec?.volumeAttributesClassName === undefined) {
    const text = 'update from non-nil value to nil is forbidden';
    errors.push(field.forbidden(spec.child('volumeAttributesClassName'), text));
  }
  return errors;
}
