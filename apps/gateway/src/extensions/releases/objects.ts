import { ageColumn, buildCrd, type ClusterRole, openObject } from '#api';
import { releases } from '#compose/releases';

const rbac = 'rbac.authorization.k8s.io';
const target = { apiGroups: [releases.group], resources: [releases.plural] };

/** A Release writes with its author's rights, so the roles `edit` and `admin` gain nothing by creating one. */
export const releaseRoles: readonly ClusterRole[] = [
  {
    metadata: { name: 'nestor:release-editor', labels: { [`${rbac}/aggregate-to-edit`]: 'true' } },
    rules: [{ ...target, verbs: ['create', 'get', 'list', 'watch', 'patch', 'delete'] }],
  },
  {
    metadata: { name: 'nestor:release-viewer', labels: { [`${rbac}/aggregate-to-view`]: 'true' } },
    rules: [{ ...target, verbs: ['get', 'list', 'watch'] }],
  },
];

const text = (maxLength: number) => ({ type: 'string', maxLength });
const git = openObject({ commit: text(64), subject: text(200), isDirty: { type: 'boolean' } }, 'commit', 'subject');
const spec = openObject(
  {
    project: { ...text(253), minLength: 1 },
    command: text(4096),
    contentDigest: text(64),
    fingerprint: text(64),
    images: text(65_536),
    git,
    replaces: { type: 'boolean' },
    cancel: { type: 'string', enum: ['return', 'keep'] },
  },
  'project',
  'command',
  'contentDigest',
);

export const releaseDefinition = buildCrd(releases, openObject({ spec, status: openObject({}) }, 'spec'), [
  ['Project', 'string', '.spec.project'],
  ['Number', 'integer', '.status.number'],
  ['Phase', 'string', '.status.phase'],
  ['Command', 'string', '.spec.command'],
  ['Author', 'string', '.spec.author.username'],
  ageColumn,
  ['Commit', 'string', '.spec.git.commit', 1],
  ['Message', 'string', '.status.message', 1],
]);
