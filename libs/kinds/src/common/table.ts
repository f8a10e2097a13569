import { type Resource, type ResourceDefinition, schemaFor } from '#api';
import { type DeepReadonly, type FieldSchema, type KubernetesObject, type Schema } from '#machinery';
import { type TableCell, type TableColumn, type TableDefinition } from '../strategy';
import { ageOf } from './duration';
import { columnFieldDescriptions, withLineBreaks } from './field-descriptions';

export interface Column<T> {
  readonly name: string;
  readonly type?: TableColumn['type'];
  readonly format?: string;
  /** Shown only with `-o wide`. */
  readonly wide?: boolean;
  /** The column's description: the path of a field (`.spec.replicas`) or a text. */
  readonly about: string;
  cell(object: DeepReadonly<T>, nowMs: number): TableCell;
}

/** The column that identifies the row. */
export const nameColumn: Column<KubernetesObject> = {
  name: 'Name',
  format: 'name',
  about: '.metadata.name',
  cell: ({ metadata }) => metadata?.name ?? '',
};

export const ageColumn: Column<KubernetesObject> = {
  name: 'Age',
  about: '.metadata.creationTimestamp',
  cell: ({ metadata }, nowMs) => ageOf(metadata?.creationTimestamp, nowMs),
};

/**
 * Creates a table definition. Descriptions are looked up on first use.
 * @param documented the resource whose fields describe the columns, for kinds with several versions
 */
export function tableOf<T extends KubernetesObject>(
  resource: Resource<T>,
  columns: readonly Column<NoInfer<T>>[],
  documented: ResourceDefinition = resource,
): TableDefinition<T> {
  return {
    ...columnsOf(documented, columns),
    cells: (object, nowMs) => columns.map((column) => column.cell(object, nowMs)),
  };
}

/** The column definitions, for tables that compute whole rows. */
export function columnsOf(
  resource: ResourceDefinition,
  columns: readonly Omit<Column<never>, 'cell'>[],
): { readonly columns: readonly TableColumn[] } {
  let built: readonly TableColumn[] | undefined;
  return {
    get columns() {
      return (built ??= columns.map(({ name, type = 'string', format = '', wide = false, about }) => ({
        name,
        type,
        format,
        description: about.startsWith('.') ? describe(resource, about.slice(1)) : about,
        priority: wide ? 1 : 0,
      })));
    },
  };
}

/** The schema's description of a field. */
function describe({ group, version, kind }: ResourceDefinition, path: string): string {
  const known = columnFieldDescriptions[`${kind}.${path}`];
  if (known !== undefined) return known;
  let schema: Schema = schemaFor(group, version, kind);
  let description = '';
  for (const name of path.split('.')) {
    if (schema.type === 'list') schema = schema.items;
    const field: FieldSchema | undefined = schema.type === 'struct' ? schema.fields[name] : undefined;
    if (field === undefined) throw new TypeError(`${kind} has no field ${path}`);
    schema = field.schema;
    // Fields without a description have the description of their type.
    description = field.description || (schema.type === 'struct' ? schema.description : '');
  }
  return withLineBreaks(description);
}
