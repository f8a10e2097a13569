import { type ClusterRole, type ClusterRoleBinding, type CustomResourceDefinition } from '#api';
import { uploadedImages } from '#images/pins';

const { group, version, kind, plural } = uploadedImages;
const rbac = 'rbac.authorization.k8s.io';
const apiGroups = [group];

/** The roles `edit` and `admin` may upload, since they can run any image already. */
export const uploadRoles: readonly ClusterRole[] = [
  {
    metadata: { name: 'nestor:image-uploader', labels: { [`${rbac}/aggregate-to-edit`]: 'true' } },
    rules: [
      { apiGroups, resources: ['uploads'], verbs: ['create'] },
      { apiGroups, resources: [plural], verbs: ['get', 'list', 'watch', 'delete'] },
    ],
  },
  {
    metadata: { name: 'nestor:image-viewer', labels: { [`${rbac}/aggregate-to-view`]: 'true' } },
    rules: [{ apiGroups, resources: [plural], verbs: ['get', 'list', 'watch'] }],
  },
  { metadata: { name: 'nestor:image-puller' }, rules: [{ apiGroups, resources: [plural, 'blobs'], verbs: ['get'] }] },
];

export const uploadRoleBindings: readonly ClusterRoleBinding[] = [
  {
    metadata: { name: 'nestor:image-puller' },
    roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: 'nestor:image-puller' },
    subjects: [{ apiGroup: rbac, kind: 'Group', name: 'system:nodes' }],
  },
];

const digest = { type: 'string', pattern: '^sha256:[0-9a-f]{64}$' };
const objectWith = (properties: Record<string, object>): object => ({
  type: 'object',
  properties,
  required: Object.keys(properties),
  'x-kubernetes-preserve-unknown-fields': true,
});
const versions = {
  type: 'array',
  minItems: 1,
  items: objectWith({ id: digest, layers: { type: 'array', items: digest } }),
};

export const uploadedImageDefinition: CustomResourceDefinition = {
  metadata: { name: `${plural}.${group}` },
  spec: {
    group,
    names: { kind, plural },
    scope: 'Namespaced',
    versions: [
      {
        name: version,
        served: true,
        storage: true,
        schema: { openAPIV3Schema: objectWith({ spec: objectWith({ image: { type: 'string' }, versions }) }) },
        additionalPrinterColumns: [
          { name: 'Image', type: 'string', jsonPath: '.spec.image' },
          { name: 'By', type: 'string', jsonPath: '.spec.versions[0].uploadedBy' },
          { name: 'Uploaded', type: 'date', jsonPath: '.spec.versions[0].uploadedAt' },
        ],
      },
    ],
  },
};
