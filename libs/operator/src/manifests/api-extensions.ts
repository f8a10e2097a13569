import {
  buildCrdWithVersions,
  type CustomResourceDefinition,
  findKind,
  type LabelSelector,
  resources,
  type ValidatingWebhook,
  type ValidatingWebhookConfiguration,
} from '#api';
import { convertedCrds, type OperatorDefinition } from '../operator-definition';
import { type AdmissionHook, hookId } from '../webhooks/decorators';
import { admissionPath, conversionPath } from '../webhooks/reviews';

/** How the API reaches the webhook at a path. */
export type ClientConfigOf = (path: string) => ValidatingWebhook['clientConfig'];

const configurationKinds = {
  mutate: resources.mutatingWebhookConfigurations.kind,
  validate: resources.validatingWebhookConfigurations.kind,
};

export function crdManifests(operator: OperatorDefinition, clientConfigOf: ClientConfigOf): CustomResourceDefinition[] {
  return [...operator.crds].map(([name, versions]) => {
    const crd = buildCrdWithVersions(
      versions[0]!,
      versions.map(({ crdVersion }) => crdVersion),
    );
    if (!convertedCrds(operator).includes(name)) return crd;
    const webhook = { conversionReviewVersions: ['v1'], clientConfig: clientConfigOf(conversionPath) };
    return { ...crd, spec: { ...crd.spec, conversion: { strategy: 'Webhook', webhook } } };
  });
}

export interface WebhookScope {
  /** Where the operator's pods run. Absent if it runs outside of the cluster. */
  readonly namespace?: string;
  readonly watchNamespace?: string;
}

export function webhookConfigurations(
  { name, hooks }: OperatorDefinition,
  clientConfigOf: ClientConfigOf,
  scope: WebhookScope,
): ValidatingWebhookConfiguration[] {
  const admissionHooks = hooks.filter((hook) => hook.role !== 'convert');
  return Object.entries(configurationKinds).flatMap(([role, kind]) => {
    const webhooks = admissionHooks
      .filter((hook) => hook.role === role)
      .map((hook) => webhookOf(name, hook, clientConfigOf, scope));
    return webhooks.length === 0
      ? []
      : { apiVersion: 'admissionregistration.k8s.io/v1', kind, metadata: { name }, webhooks };
  });
}

function webhookOf(
  operator: string,
  hook: AdmissionHook,
  clientConfigOf: ClientConfigOf,
  scope: WebhookScope,
): ValidatingWebhook {
  const { for: resource, operations = ['CREATE', 'UPDATE'], failurePolicy = 'Fail', objectSelector } = hook;
  const { group, version, plural } = resource;
  const namespaceSelector = hook.namespaceSelector ?? defaultSelector(hook, scope);
  return {
    name: `${hookId(hook)}.${operator}.operator`,
    admissionReviewVersions: ['v1'],
    sideEffects: 'None',
    failurePolicy,
    clientConfig: clientConfigOf(admissionPath(hook)),
    rules: [{ apiGroups: [group], apiVersions: [version], resources: [plural], operations: [...operations] }],
    ...(namespaceSelector && { namespaceSelector }),
    ...(objectSelector && { objectSelector }),
  };
}

function defaultSelector(hook: AdmissionHook, { namespace, watchNamespace }: WebhookScope): LabelSelector | undefined {
  const key = 'kubernetes.io/metadata.name';
  const { group, version, kind } = hook.for;
  const spared = [...new Set(['kube-system', namespace ?? 'kube-system'])];
  const matchExpressions = [
    ...(findKind(group, version, kind) === undefined ? [] : [{ key, operator: 'NotIn' as const, values: spared }]),
    ...(watchNamespace === undefined ? [] : [{ key, operator: 'In' as const, values: [watchNamespace] }]),
  ];
  return matchExpressions.length === 0 ? undefined : { matchExpressions };
}
