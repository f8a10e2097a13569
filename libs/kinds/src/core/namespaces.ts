import { type Namespace, resources } from '#api';
import { nameIsDnsLabel } from '../validation/checks';
import { ageColumn, nameColumn, tableOf } from '../common/table';
import { type ResourceStrategy } from '../strategy';
import { namespaceValidation, validateFinalizers, validatePhase } from './namespace-validation';

/** The namespace controller removes this finalizer when the namespace is empty. */
const FINALIZER = 'kubernetes';
/** Label by which namespace selectors can select a single namespace (KEP-2161). */
const NAME_LABEL = 'kubernetes.io/metadata.name';

export const namespaces: ResourceStrategy<Namespace> = {
  resource: resources.namespaces,
  ...namespaceValidation,
  nameRule: nameIsDnsLabel,

  setDefaults(namespace) {
    labelWithName(namespace);
    namespace.status ??= {};
    namespace.status.phase ||= 'Active';
  },

  prepareForCreate(namespace) {
    // Generated names are only known here.
    labelWithName(namespace);
    namespace.status = { phase: 'Active' };
    const finalizers = ((namespace.spec ??= {}).finalizers ??= []);
    if (!finalizers.includes(FINALIZER)) finalizers.push(FINALIZER);
  },

  prepareForUpdate(namespace, old) {
    // Finalizers can only be changed through the subresource `finalize`.
    const { finalizers } = old.spec ?? {};
    namespace.spec = { ...namespace.spec, finalizers: [...(finalizers ?? [])] };
    if (finalizers === undefined) delete namespace.spec.finalizers;
  },

  subresources: { status: { validateUpdate: validatePhase }, finalize: { validateUpdate: validateFinalizers } },
  fieldSelectors: { 'status.phase': ({ status }) => status?.phase ?? '' },
  generation: 'none',
  returnsDeletedObject: false,

  heldDeletion: {
    begin(namespace) {
      namespace.status = { ...namespace.status, phase: 'Terminating' };
    },
    isHeld: ({ spec }) => (spec?.finalizers ?? []).length > 0,
  },

  table: tableOf(resources.namespaces, [
    nameColumn,
    {
      name: 'Status',
      about: 'The status of the namespace',
      cell: ({ status }) => status?.phase ?? '',
    },
    ageColumn,
  ]),
};

function labelWithName({ metadata }: Namespace): void {
  if (metadata?.name) (metadata.labels ??= {})[NAME_LABEL] = metadata.name;
}
