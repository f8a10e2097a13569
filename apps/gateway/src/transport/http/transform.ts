import { type TableCell, type TableDefinition } from '#kinds';
import { type DeepReadonly, type KubernetesObject } from '#machinery';
import { type Representation } from '../../core/request/accept';
import { type ServedResource } from '../../core/resources/served-resource';

type Item = DeepReadonly<KubernetesObject>;
type MetadataForm = Pick<Representation, 'version' | 'dropsAnnotations'>;

/** `meta.k8s.io` PartialObjectMetadata: the object without spec and status. */
export function partialObject({ metadata = {} }: Item, { version, dropsAnnotations }: MetadataForm): object {
  return {
    kind: 'PartialObjectMetadata',
    apiVersion: `meta.k8s.io/${version}`,
    metadata: dropsAnnotations ? { ...metadata, annotations: undefined } : metadata,
  };
}

export interface TableOptions extends MetadataForm {
  readonly includeObject: 'None' | 'Metadata' | 'Object';
  readonly nowMs: number;
  readonly metadata: object;
  /** False for later events of a watch: only the first has column definitions. */
  readonly columns: boolean;
}

/** `meta.k8s.io` Table: what `kubectl get` prints. */
export function tableOf(resource: ServedResource, objects: readonly Item[], options: TableOptions): object {
  const table = resource.strategy.table ?? defaultTable(resource);
  return {
    kind: 'Table',
    apiVersion: `meta.k8s.io/${options.version}`,
    metadata: options.metadata,
    columnDefinitions: options.columns ? table.columns : null,
    rows: objects.map((object) => {
      const conditions = table.conditions?.(object) ?? [];
      return {
        cells: table.cells(object, options.nowMs),
        ...(conditions.length === 0 ? {} : { conditions }),
        object:
          options.includeObject === 'None'
            ? null
            : options.includeObject === 'Object'
              ? object
              : partialObject(object, options),
      };
    }),
  };
}

/** A bookmark as a table: one row without values. Its object carries the annotation `k8s.io/initial-events-end`. */
export function bookmarkTable(resource: ServedResource, bookmark: Item, options: TableOptions): object {
  const { columns } = resource.strategy.table ?? defaultTable(resource);
  const object = options.includeObject === 'Object' ? bookmark : partialObject(bookmark, { version: options.version });
  return { ...tableOf(resource, [], options), rows: [{ cells: columns.map(() => ''), object }] };
}

/** `rest.NewDefaultTableConvertor`: name and creation time. */
function defaultTable(resource: ServedResource): TableDefinition<KubernetesObject> {
  return {
    columns: [
      {
        name: 'Name',
        type: 'string',
        format: 'name',
        description: describe(resource, 'name'),
        priority: 0,
      },
      {
        name: 'Created At',
        type: 'date',
        format: '',
        description: describe(resource, 'creationTimestamp'),
        priority: 0,
      },
    ],
    cells: ({ metadata }): TableCell[] => [metadata?.name ?? '', metadata?.creationTimestamp ?? null],
  };
}

/** The schema's description of a metadata field. */
function describe(resource: ServedResource, name: string): string {
  const metadata = resource.schema.fields.metadata?.schema;
  return metadata?.type === 'struct' ? (metadata.fields[name]?.description ?? '') : '';
}
