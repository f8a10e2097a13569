import type { ListMeta, ObjectMeta, OwnerReference, TableColumnDefinition as TableColumn } from '#api';

export type { ListMeta, ObjectMeta, OwnerReference, TableColumn };

/** An object of any kind. Callers that know the kind narrow it with a type of their own. */
export interface KubernetesObject {
  apiVersion?: string;
  kind?: string;
  metadata: ObjectMeta;
}

export interface ObjectList<T extends KubernetesObject = KubernetesObject> {
  apiVersion?: string;
  kind?: string;
  metadata: ListMeta;
  items: T[];
}

/** A row of `kubectl get`, with the metadata of its object. */
export interface TableRow {
  cells: readonly unknown[];
  object: KubernetesObject;
}

export interface Table {
  kind: 'Table';
  metadata: ListMeta;
  columnDefinitions?: TableColumn[];
  rows?: TableRow[];
}
