import {
  type CustomResourceDefinition,
  type CustomResourceDefinitionSpec,
  type CustomResourceDefinitionVersion,
  resources,
} from '#api';
import { type ResourceStrategy } from '../strategy';
import { formatWarnings, validateCrd, validateCrdStatus, validateCrdUpdate } from './crd-validation';

const HTTPS_PORT = 443;
/** Keeps a CRD until all its custom resources are deleted. */
export const cleanupFinalizer = 'customresourcecleanup.apiextensions.k8s.io';

export const customResourceDefinitions: ResourceStrategy<CustomResourceDefinition> = {
  resource: resources.customResourceDefinitions,

  setDefaults({ spec }) {
    const { names } = spec;
    names.singular ||= names.kind.toLowerCase();
    names.listKind ||= names.kind === '' ? '' : `${names.kind}List`;
    spec.conversion ??= { strategy: 'None' };
    const service = spec.conversion.webhook?.clientConfig?.service;
    if (service !== undefined) service.port ??= HTTPS_PORT;
  },

  prepareForCreate({ spec, status }) {
    // Versions in which objects may be stored. A version can only be removed after its objects have been rewritten.
    if (status !== undefined)
      status.storedVersions = versionsOf(spec)
        .filter(({ storage }) => storage)
        .map(({ name }) => name);
  },

  prepareForUpdate(crd) {
    const { spec, status } = crd;
    const stored = versionsOf(spec).find(({ storage }) => storage)?.name;
    if (status === undefined || stored === undefined || status.storedVersions?.includes(stored) === true) return;
    // The status belongs to the stored CRD, which is frozen.
    crd.status = { ...status, storedVersions: [...(status.storedVersions ?? []), stored] };
  },

  validateCreate: (crd) => validateCrd(crd),
  validateUpdate: validateCrdUpdate,
  warningsOnCreate: formatWarnings,
  warningsOnUpdate: formatWarnings,

  heldDeletion: {
    begin(crd) {
      const meta = (crd.metadata ??= {});
      meta.finalizers = [...new Set([...(meta.finalizers ?? []), cleanupFinalizer])];
      const conditions = crd.status?.conditions ?? [];
      if (crd.status === undefined || conditions.some(({ type }) => type === 'Terminating')) return;
      crd.status.conditions = [
        ...conditions,
        {
          type: 'Terminating',
          status: 'True',
          ...(meta.deletionTimestamp === undefined ? {} : { lastTransitionTime: meta.deletionTimestamp }),
          reason: 'InstanceDeletionPending',
          message: 'CustomResourceDefinition marked for deletion; CustomResource deletion will begin soon',
        },
      ];
    },
    isHeld: ({ metadata }) =>
      metadata?.deletionTimestamp === undefined || metadata.finalizers?.includes(cleanupFinalizer) === true,
  },
  subresources: { status: { validateUpdate: validateCrdStatus } },
  resetFields: { '': ['status'], status: ['metadata', 'spec'] },
  allowUnconditionalUpdate: false,
};

/** The versions. The decoder sets null if the body has none. */
function versionsOf(spec: CustomResourceDefinitionSpec): readonly CustomResourceDefinitionVersion[] {
  const versions: readonly CustomResourceDefinitionVersion[] | null = spec.versions;
  return versions ?? [];
}
