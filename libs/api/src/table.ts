import { type ListMeta } from './generated/types';

// Types of server-side printing (KEP-869). They are not in the generated types, because they are not resources.

/** `Table` of `meta.k8s.io/v1`, with one row per object. */
export interface Table {
  readonly kind: 'Table';
  readonly apiVersion: 'meta.k8s.io/v1';
  readonly metadata: ListMeta;
  readonly columnDefinitions: readonly TableColumnDefinition[];
  readonly rows: readonly TableRow[];
}

export interface TableColumnDefinition {
  /** The title of the column. kubectl prints it in upper case. */
  readonly name: string;
  /** The OpenAPI type of the cells. */
  readonly type: 'string' | 'integer' | 'number' | 'boolean' | 'date';
  /** The OpenAPI format of the cells. `name` marks the column with the object's name. */
  readonly format: string;
  readonly description: string;
  /** Columns with priority 0 are always printed, others only with `-o wide`. */
  readonly priority: number;
}

export interface TableRow {
  /** The cells in the order of the columns. Null for an unknown value. */
  readonly cells: readonly (string | number | boolean | null)[];
  /** Set only for objects that have ended, such as `Completed` pods. */
  readonly conditions?: readonly {
    readonly type: 'Completed';
    readonly status: string;
    readonly reason?: string;
    readonly message?: string;
  }[];
  /** The part of the object that the parameter `includeObject` requests: Metadata (the default), Object, or None. */
  readonly object?: object;
}
