import { ageColumn, buildCrd, type ClusterRole, type JSONSchemaProps, openObject, rbac as rules } from '#api';
import { releases } from '#compose/releases';
import { uploadedImages } from '#images/pins';
import { serversApi } from '#servers-api';
import { userNames } from '#teams';

const rbac = 'rbac.authorization.k8s.io';
const target = { apiGroups: [releases.group], resources: [releases.plural] };

const manage = 'create delete get list patch update';

/** What `nestor compose up`, `rollback`, `down`, `cancel`, `releases`, `ps` and `logs` need, and the controller that acts for their user. */
const deployRole: ClusterRole = {
  metadata: { name: userNames.deployRole },
  rules: [
    rules.rule('create delete get list patch watch', releases.group, releases.plural),
    rules.rule(manage, 'core', 'configmaps persistentvolumeclaims pods secrets services'),
    rules.rule(manage, 'apps', 'daemonsets deployments'),
    rules.rule(manage, 'batch', 'cronjobs jobs'),
    rules.rule('watch', 'core', 'pods'),
    rules.rule('watch', 'apps', 'daemonsets deployments'),
    rules.rule('watch', 'batch', 'jobs'),
    rules.rule(manage, 'networking.k8s.io', 'ingresses networkpolicies'),
    rules.rule('create delete get list', 'snapshot.storage.k8s.io', 'volumesnapshots'),
    rules.rule('create', uploadedImages.group, 'uploads'),
    rules.rule('get list', uploadedImages.group, uploadedImages.plural),
    rules.rule('get', 'core', 'namespaces pods/log'),
    rules.rule('list', 'core', 'events resourcequotas'),
    // Old revisions keep their Secrets from being removed.
    rules.rule('list', 'apps', 'controllerrevisions replicasets'),
    // For the warning that a new claim starts empty, although a deleted one's data is retained.
    rules.rule('list', serversApi.group, 'volumes'),
  ],
};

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
  deployRole,
];

const text = (maxLength: number) => ({ type: 'string', maxLength });
const list = (items: JSONSchemaProps, maxItems: number) => ({ type: 'array', items, maxItems });
const boolean = { type: 'boolean' };
const time = { type: 'string', format: 'date-time' };
const names = list(text(253), 1000);

const git = openObject(
  { commit: text(64), subject: text(200), isDirty: boolean, committedAt: text(64), repository: text(4096) },
  'commit',
  'subject',
);
const claim = openObject({ name: text(253), uid: text(64), wayBack: text(1000) }, 'name', 'uid');
const down = openObject(
  {
    named: names,
    project: openObject({ declared: names, selected: names }, 'declared', 'selected'),
    files: list(text(4096), 100),
    paths: list(text(4096), 100),
    removesOrphans: boolean,
    onlyStopped: boolean,
    claims: list(claim, 1000),
    timeout: { type: 'number', minimum: 0 },
  },
  'named',
  'removesOrphans',
  'claims',
);
const author = openObject({
  username: { type: 'string' },
  uid: { type: 'string' },
  groups: { type: 'array', items: { type: 'string' } },
});
const spec = {
  ...openObject(
    {
      // The dashboard knows a project only by its label, which can have dots.
      project: { ...text(253), pattern: '^[a-z0-9][a-z0-9_.-]*$' },
      command: { ...text(4096), minLength: 1 },
      contentDigest: { type: 'string', pattern: '^[0-9a-f]{64}$' },
      down,
      fingerprint: text(64),
      images: text(65_536),
      git,
      replaces: boolean,
      cancel: { type: 'string', enum: ['return', 'keep', 'down'] },
      author,
      submittedAt: time,
    },
    'project',
    'command',
  ),
  oneOf: [{ required: ['contentDigest'] }, { required: ['down'] }],
};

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
