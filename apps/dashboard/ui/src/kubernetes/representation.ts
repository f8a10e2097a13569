import {
  type KubernetesObject,
  type ListMeta,
  type ObjectList,
  type Table,
  type TableColumn,
  type TableRow,
} from './objects';

/** One page of a list, or the object of a watch event, in a form that does not depend on the representation. */
export interface Page<Item> {
  items: Item[];
  columns?: readonly TableColumn[];
  metadata: ListMeta;
}

/** How a feed asks for its items, and reads them. */
export interface Representation<Item> {
  readonly accept: string;
  readonly query: Readonly<Record<string, string>>;
  page(list: unknown): Page<Item>;
  event(object: unknown): Page<Item>;
  objectOf(item: Item): KubernetesObject;
}

/** Whole objects. */
export const asObjects: Representation<KubernetesObject> = {
  accept: 'application/json',
  query: {},
  page: (list) => {
    const { items, metadata, kind, apiVersion } = list as ObjectList;
    // Objects in a list do not repeat their type.
    const type = { apiVersion, kind: kind?.replace(/List$/, '') };
    return { items: (items ?? []).map((item) => withoutManagers({ ...type, ...item })), metadata };
  },
  event: (object) => {
    const item = withoutManagers(object as KubernetesObject);
    return { items: [item], metadata: { resourceVersion: item.metadata.resourceVersion } };
  },
  objectOf: (object) => object,
};

/** Without annotations, in which `kubectl apply` repeats the values of a Secret. */
const acceptAs = (kind: string): string =>
  `application/json;as=${kind};v=v1;g=meta.k8s.io;drop=metadata.annotations,application/json`;
export const metadataOnly = acceptAs('PartialObjectMetadataList');

/** The columns of `kubectl get`, computed by the server. */
export const asTable: Representation<TableRow> = {
  accept: acceptAs('Table'),
  query: { includeObject: 'Metadata' },
  page: tablePage,
  event: (object) => {
    const page = tablePage(object);
    // Extension API servers may leave the version out of the table's own metadata.
    const resourceVersion = page.metadata.resourceVersion || page.items[0]?.object.metadata.resourceVersion;
    return { ...page, metadata: { resourceVersion } };
  },
  objectOf: ({ object }) => object,
};

function tablePage(value: unknown): Page<TableRow> {
  const { metadata, columnDefinitions, rows } = value as Table;
  return {
    items: (rows ?? []).map(({ cells, object }) => ({ cells: cells ?? [], object: withoutManagers(object) })),
    columns: columnDefinitions?.length ? columnDefinitions : undefined,
    metadata: metadata ?? {},
  };
}

/** `managedFields` are often half of an object, and no page shows them. */
function withoutManagers<T extends KubernetesObject>(object: T): T {
  delete object.metadata.managedFields;
  return object;
}
