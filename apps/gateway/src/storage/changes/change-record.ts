import {
  differences,
  type FieldChange,
  type DeepReadonly,
  encodeJson,
  isObject,
  type KubernetesObject,
} from '#machinery';
import { type WriteContext } from '../../core/request/write-context';

/** One write of an object: its author and the changed fields. */
export interface ChangeRecord {
  /** RFC 3339. */
  readonly time: string;
  readonly user: string;
  /** The field manager: `kubectl`, `helm`. */
  readonly manager: string;
  readonly verb: 'create' | 'update' | 'delete';
  readonly group: string;
  /** `deployments` */
  readonly resource: string;
  /** `scale`, `binding`, or ''. */
  readonly subresource: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly changes: readonly FieldChange[];
  /** The changes were too large to be kept. */
  readonly isTruncated?: true;
}

type State = DeepReadonly<KubernetesObject> | undefined;
export type Author = Pick<WriteContext, 'user' | 'manager' | 'subresource'>;

/** Components write these all the time. Recording them would hide what users change. */
const unrecorded = new Set(['core/events', 'events.k8s.io/events', 'coordination.k8s.io/leases']);
const maxBytes = 64 << 10;
const HIDDEN = '(hidden)';

/**
 * Describes a write to the key `/registry/<group|core>/<resource>/…`. Undefined if only the status changes, which controllers report.
 */
export function describeChange(
  key: string,
  before: State,
  after: State,
  { user, manager, subresource }: Author,
  now: number,
): ChangeRecord | undefined {
  const [, , prefix = '', resource = ''] = key.split('/', 4);
  if (unrecorded.has(`${prefix}/${resource}`)) return undefined;
  const found = differences(intentOf(before), intentOf(after));
  const changes = resource === 'secrets' ? found.map(hideValues) : found;
  const object = after ?? before;
  if (changes.length === 0 || object === undefined) return undefined;
  const { namespace = '', name = '', uid = '' } = object.metadata ?? {};
  const record = {
    time: new Date(now).toISOString(),
    user: user.name,
    manager,
    verb: before === undefined ? 'create' : after === undefined ? 'delete' : 'update',
    group: prefix === 'core' ? '' : prefix,
    resource,
    subresource,
    kind: object.kind ?? '',
    namespace,
    name,
    uid,
  } as const;
  const isTruncated = encodeJson(changes).length > maxBytes;
  return isTruncated ? { ...record, changes: [], isTruncated } : { ...record, changes };
}

const lastApplied = 'kubectl.kubernetes.io/last-applied-configuration';

/** The object without its status and the metadata that the server sets. */
function intentOf(object: State): object | undefined {
  if (object === undefined) return undefined;
  const { status: _status, metadata = {}, ...rest } = object as DeepReadonly<KubernetesObject> & { status?: unknown };
  const { managedFields: _fields, resourceVersion: _version, generation: _generation, ...own } = metadata;
  if (own.annotations?.[lastApplied] === undefined) return { ...rest, metadata: own };
  // The annotation repeats the whole object, including the values of a Secret.
  const { [lastApplied]: _applied, ...annotations } = own.annotations;
  return { ...rest, metadata: { ...own, annotations } };
}

/** Tools such as kapp copy the whole object into an annotation, so annotations are as secret as the data. */
const secretPath = /^(?:data|stringData|metadata\.annotations)(?:$|[.[])/;

/** Shows which values of a Secret change, but not the values. */
function hideValues(change: FieldChange): FieldChange {
  return {
    path: change.path,
    ...('before' in change ? { before: withoutValues(change.before, change.path) } : {}),
    ...('after' in change ? { after: withoutValues(change.after, change.path) } : {}),
  };
}

function withoutValues(value: unknown, path: string): unknown {
  if (secretPath.test(path)) return HIDDEN;
  if (!isObject(value)) return value;
  const prefix = path === '' ? '' : `${path}.`;
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, withoutValues(field, prefix + name)]));
}
