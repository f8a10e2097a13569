import { type Field } from './problem';
import { type ClusterView } from './cluster-view';
import { type Container, type Workload } from './workloads';

export interface ContainerOfWorkload {
  readonly workload: Workload;
  readonly container: Container;
}

/** A variable or a file of a container. The values of Secrets are unknown. */
export interface Setting {
  readonly name: string;
  readonly value?: string;
  /** Relative to the container. */
  readonly field: Field;
}

export type Mount = NonNullable<Container['volumeMounts']>[number];
export type Files = ReadonlyMap<string, string>;

/** The variables of a container, also those from ConfigMaps and Secrets. Later ones replace earlier ones. */
export function variablesOf(view: ClusterView, { workload, container }: ContainerOfWorkload): Setting[] {
  const dataOf = (kind: 'ConfigMap' | 'Secret', name = '') => view.find(kind, workload.namespace, name)?.data ?? {};
  const imported = (container.envFrom ?? []).flatMap(({ configMapRef, secretRef, prefix = '' }, index): Setting[] => {
    const field = ['envFrom', index];
    if (secretRef) return Object.keys(dataOf('Secret', secretRef.name)).map((key) => ({ name: prefix + key, field }));
    const entries = Object.entries(dataOf('ConfigMap', configMapRef?.name));
    return entries.map(([key, value]) => ({ name: prefix + key, value, field }));
  });
  const own = (container.env ?? []).map(({ name, value, valueFrom }, index) => {
    const reference = valueFrom?.configMapKeyRef;
    return {
      name,
      value: reference ? dataOf('ConfigMap', reference.name)[reference.key] : value,
      field: ['env', index],
    };
  });
  return [...new Map([...imported, ...own].map((variable) => [variable.name, variable])).values()];
}

export function wordsOf({ command = [], args = [] }: Container): string[] {
  return [...command, ...args];
}

/** Replaces `$(NAME)`, `${NAME}` and `$NAME` where the value is known and short. */
export function expand(text: string, variables: readonly Setting[]): string {
  return text.replaceAll(/\$(?:\((\w+)\)|\{(\w+)\}|(\w+))/g, (reference, ...names: unknown[]) => {
    const name = names.find(Boolean);
    const value = variables.find((variable) => variable.name === name)?.value;
    return value !== undefined && value.length <= 256 ? value : reference;
  });
}

/** The files of a ConfigMap or Secret volume by their paths in it. Undefined for other volumes, and if the object is unknown. */
export function filesIn(view: ClusterView, { namespace, spec }: Workload, mount: Mount): Files | undefined {
  const { configMap, secret } = spec.volumes?.find(({ name }) => name === mount.name) ?? {};
  const source = configMap
    ? view.find('ConfigMap', namespace, configMap.name ?? '')
    : view.find('Secret', namespace, secret?.secretName ?? '');
  if (source === undefined) return undefined;
  const { data = {} } = source;
  const { items = [] } = configMap ?? secret ?? {};
  return new Map(items.length > 0 ? items.map(({ key, path }) => [path, data[key] ?? '']) : Object.entries(data));
}

/** The files that a container mounts from ConfigMaps and Secrets, named by their paths in the container, without comment lines. */
export function mountedFiles(view: ClusterView, { workload, container }: ContainerOfWorkload): Required<Setting>[] {
  return (container.volumeMounts ?? []).flatMap((mount, index) =>
    [...(filesIn(view, workload, mount) ?? [])]
      .filter(([path]) => !mount.subPath || mount.subPath === path)
      .map(([path, content]) => ({
        name: mount.subPath ? mount.mountPath : mount.mountPath.replace(/\/?$/, '/') + path,
        value: content.replaceAll(/^[ \t]*#.*/gm, ''),
        field: ['volumeMounts', index],
      })),
  );
}
