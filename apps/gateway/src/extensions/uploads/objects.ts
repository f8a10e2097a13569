import { buildCrd, type ClusterRole, type ClusterRoleBinding, openObject } from '#api';
import { uploadedImages } from '#images/pins';

const { group, plural } = uploadedImages;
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
const version = openObject({ id: digest, layers: { type: 'array', items: digest } }, 'id', 'layers');
const versions = { type: 'array', minItems: 1, items: version };
const spec = openObject({ image: { type: 'string' }, versions }, 'image', 'versions');

export const uploadedImageDefinition = buildCrd(uploadedImages, openObject({ spec }, 'spec'), [
  ['Image', 'string', '.spec.image'],
  ['By', 'string', '.spec.versions[0].uploadedBy'],
  ['Uploaded', 'date', '.spec.versions[0].uploadedAt'],
]);
