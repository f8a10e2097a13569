import { type CustomResourceColumnDefinition, resources } from '#api';
import {
  ageColumn,
  columnsOf,
  humanDuration,
  nameColumn,
  type TableCell,
  type TableColumn,
  type TableDefinition,
} from '#kinds';
import { type DeepReadonly, encodeJson, type JsonValue, type KubernetesObject } from '#machinery';
import { compileJsonPath } from './json-path';

type Definition = DeepReadonly<CustomResourceColumnDefinition>;

/** The columns that every table may have. Their descriptions come from the metadata of any kind. */
const common = columnsOf(resources.configMaps, [nameColumn, ageColumn]);

/** The table of a custom resource: its name and its `additionalPrinterColumns`, or its age if it has none. */
export function printerTable(definitions: readonly Definition[] = []): TableDefinition<KubernetesObject> {
  if (definitions.length === 0) {
    return {
      get columns() {
        return common.columns.map((column) =>
          column.format === 'name' ? column : { ...column, type: 'date' as const },
        );
      },
      cells: (object, nowMs) => [nameColumn.cell(object, nowMs), ageColumn.cell(object, nowMs)],
    };
  }
  const paths = definitions.map(({ jsonPath }) => compileJsonPath(jsonPath));
  return {
    get columns() {
      return [...common.columns.slice(0, 1), ...definitions.map(columnOf)];
    },
    cells: (object, nowMs) => [
      nameColumn.cell(object, nowMs),
      ...definitions.map(({ type }, index) => {
        const [value] = paths[index]?.(object as unknown as JsonValue) ?? [];
        return value === undefined ? null : cellOf(type, value, nowMs);
      }),
    ],
  };
}

function columnOf({ name, type, format = '', description = '', priority = 0, jsonPath }: Definition): TableColumn {
  return {
    name,
    type: type as TableColumn['type'],
    format,
    description: description || `Custom resource definition column (in JSONPath format): ${jsonPath}`,
    priority,
  };
}

/** Null if the value has another type than the column. */
function cellOf(type: string, value: JsonValue, nowMs: number): TableCell {
  switch (type) {
    case 'integer':
      return typeof value === 'number' ? Math.trunc(value) : typeof value === 'bigint' ? value : null;
    case 'number':
      return typeof value === 'number' || typeof value === 'bigint' ? Number(value) : null;
    case 'boolean':
      return typeof value === 'boolean' ? value : null;
    case 'date': {
      if (typeof value !== 'string') return null;
      const time = Date.parse(value);
      return Number.isNaN(time) ? '<invalid>' : humanDuration(nowMs - time);
    }
    default:
      if (value === null) return '';
      return typeof value === 'object' ? encodeJson(value) : String(value);
  }
}
