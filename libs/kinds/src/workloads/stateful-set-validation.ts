import { type PodTemplateSpec, type StatefulSet, type StatefulSetSpec, type Volume } from '#api';
import { type DeepReadonly, field, type FieldError, FieldPath, tryLabelSelector } from '#machinery';
import { fractionWarnings } from '../common/warnings';
import { validateClaimSpec } from '../pods/claim-spec-validation';
import { validateTemplateMetadata } from '../pods/pod-validation';
import { podTemplateWarnings } from '../pods/pod-warnings';
import { dnsLabel, each, isUnset, nonNegative, oneOf, sameValue, type Validation } from '../validation/checks';
import { goStruct } from '../validation/go-struct';
import { atMostAll, validateIntOrPercent } from './int-or-percent-validation';
import {
  newTemplateWarnings,
  type TemplateRules,
  validateLongRunning,
  validateMatch,
  validateSelectedTemplate,
  validateSelector,
} from './template-validation';

const spec = FieldPath.of('spec');
const template = spec.child('template');
const rules: TemplateRules = { owner: 'statefulset', kind: 'StatefulSet', unreadable: '' };

/** The mutable fields. The others define the identity of pods and claims. */
const mutableFields = [
  'replicas',
  'ordinals',
  'template',
  'updateStrategy',
  'revisionHistoryLimit',
  'persistentVolumeClaimRetentionPolicy',
  'minReadySeconds',
];

export const statefulSetValidation: Validation<StatefulSet> = {
  validateCreate: ({ spec: own }) => validateSpec(own, { isNew: true, checksTemplate: true }),
  validateUpdate: ({ spec: own }, { spec: old }) => {
    // Older versions accepted invalid pod templates. StatefulSets with them must remain updatable.
    const checksTemplate = validateSpec(old, { isNew: false, checksTemplate: true }).length === 0;
    return [...validateSpec(own, { isNew: false, checksTemplate }), ...validateImmutableFields(own, old)];
  },
  warningsOnCreate: ({ spec: own }) => [
    ...podTemplateWarnings(own?.template, template),
    ...claimWarnings(own, (claim) => claim),
    ...historyWarnings(own),
  ],
  warningsOnUpdate: ({ spec: own }, old) => [
    ...newTemplateWarnings(own?.template, old.spec?.template, template),
    // Upstream uses Go's field name here.
    ...claimWarnings(own, (claim) => claim.child('Spec')),
    ...historyWarnings(own),
  ],
};

function claimWarnings(own: Spec, placeOf: (claim: FieldPath) => FieldPath): string[] {
  return (own?.volumeClaimTemplates ?? []).flatMap(({ spec: claim }, index) => {
    const path = placeOf(spec.child('volumeClaimTemplates').index(index));
    return fractionWarnings(
      claim?.resources?.requests?.['storage'],
      path.child('resources', 'requests').key('storage'),
    );
  });
}

function historyWarnings(own: Spec): string[] {
  if ((own?.revisionHistoryLimit ?? 0) >= 0) return [];
  return ['spec.revisionHistoryLimit: a negative value retains all historical revisions; a value >= 0 is recommended'];
}

type Spec = DeepReadonly<StatefulSetSpec> | undefined;

function validateImmutableFields(own: Spec, old: Spec): FieldError[] {
  const kept = (value: Spec): unknown =>
    Object.fromEntries(Object.entries(value ?? {}).filter(([name]) => !mutableFields.includes(name)));
  if (sameValue(kept(own), kept(old))) return [];
  const names = mutableFields.map((name) => `'${name}'`);
  const text = `updates to statefulset spec for fields other than ${names.slice(0, -1).join(', ')} and ${names.at(-1)} are forbidden`;
  return [field.forbidden(spec, text)];
}

interface Scope {
  /** Immutable fields (claim templates, service name) are checked on create only. */
  readonly isNew: boolean;
  /** Whether the pod template is checked beyond its labels and annotations. */
  readonly checksTemplate: boolean;
}

/** `ValidateStatefulSetSpec`. */
function validateSpec(own: Spec, { isNew, checksTemplate }: Scope): FieldError[] {
  const selected = checksTemplate
    ? validateSelectedTemplate(own?.selector, podTemplateOf(own), spec, rules)
    : validateMatchOnly(own);
  return [
    ...validatePodManagement(own),
    ...validateStrategy(own),
    ...validateRetention(own),
    ...(isNew ? validateClaimTemplates(own) : []),
    ...nonNegative(own?.replicas, spec.child('replicas')),
    ...nonNegative(own?.minReadySeconds, spec.child('minReadySeconds')),
    ...nonNegative(own?.ordinals?.start, spec.child('ordinals', 'start')),
    ...(isNew && !isUnset(own?.serviceName) ? dnsLabel(own?.serviceName ?? '', spec.child('serviceName')) : []),
    ...validateSelector(own?.selector, spec.child('selector'), rules),
    ...selected,
  ];
}

function validateClaimTemplates(own: Spec): FieldError[] {
  return each(own?.volumeClaimTemplates, spec.child('volumeClaimTemplates'), ({ spec: claim }, place) =>
    validateClaimSpec(claim, place.child('spec')),
  );
}

/**
 * The template as the controller completes it: each claim template is a volume, which replaces one of the same name, and host
 * name and subdomain come from the pod's name and the service.
 */
function podTemplateOf(own: Spec): DeepReadonly<PodTemplateSpec> | undefined {
  const claims = own?.volumeClaimTemplates ?? [];
  const podSpec = own?.template?.spec;
  if (own === undefined || podSpec === undefined) return own?.template;
  const { hostname: _hostname, subdomain: _subdomain, volumes = [], ...rest } = podSpec;
  const claimed = new Map<string, DeepReadonly<Volume>>(
    claims.map(({ metadata }) => {
      const name = metadata?.name ?? '';
      return [name, { name, persistentVolumeClaim: { claimName: name } }];
    }),
  );
  const others = volumes.filter(({ name }) => !claimed.has(name));
  return { ...own.template, spec: { ...rest, volumes: [...claimed.values(), ...others] } };
}

function validateMatchOnly(own: Spec): FieldError[] {
  const matcher = tryLabelSelector(own?.selector);
  if (matcher === undefined) return [field.invalid(spec.child('selector'), own?.selector, '')];
  return [
    ...validateMatch(matcher, own?.selector === undefined, own?.template, template),
    ...validateTemplateMetadata(own?.template, template),
    ...validateLongRunning(own?.template, template, rules.kind),
  ];
}

function validatePodManagement(own: Spec): FieldError[] {
  const { podManagementPolicy: policy = '' } = own ?? {};
  const path = spec.child('podManagementPolicy');
  if (policy === '') return [field.required(path)];
  if (policy === 'OrderedReady' || policy === 'Parallel') return [];
  return [field.invalid(path, policy, "must be 'OrderedReady' or 'Parallel'")];
}

function validateStrategy(own: Spec): FieldError[] {
  const { type = '', rollingUpdate } = own?.updateStrategy ?? {};
  const path = spec.child('updateStrategy');
  const place = path.child('rollingUpdate');
  switch (type) {
    case '':
      return [field.required(path)];
    case 'OnDelete':
      return rollingUpdate === undefined
        ? []
        : [field.invalid(place, rollingUpdate, "only allowed for updateStrategy 'RollingUpdate'")];
    case 'RollingUpdate': {
      const unavailable = place.child('maxUnavailable');
      return [
        ...nonNegative(rollingUpdate?.partition, place.child('partition')),
        ...validateIntOrPercent(rollingUpdate?.maxUnavailable, unavailable),
        ...atMostAll(rollingUpdate?.maxUnavailable, unavailable),
      ];
    }
    default:
      return [
        field.invalid(
          path,
          goStruct(own?.updateStrategy, 'StatefulSetUpdateStrategy'),
          "must be 'RollingUpdate' or 'OnDelete'",
        ),
      ];
  }
}

function validateRetention(own: Spec): FieldError[] {
  const policy = own?.persistentVolumeClaimRetentionPolicy;
  if (policy === undefined) return [];
  const path = spec.child('persistentVolumeClaimRetentionPolicy');
  return (['whenDeleted', 'whenScaled'] as const).flatMap((name) =>
    oneOf(policy[name], ['Retain', 'Delete'], path.child(name)),
  );
}
