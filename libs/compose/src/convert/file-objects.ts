import { isUtf8 } from 'node:buffer';
import { readdirSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import { type ConfigMap, type Secret } from '#api';
import { objectName } from '../labels';
import { readBytes } from '../load/files';
import { type FileReference, type Mount } from '../load/keys';
import { collectError, ComposeError, positionOf } from '../problems';
import { type Project, sourcesOf } from '../project';
import { type Manifest, resourceMetadata, type ServiceContext } from './context';
import { type PodMounts } from './pod-mounts';

type FileKind = 'configs' | 'secrets';

/** The limit of a ConfigMap and of a Secret. */
const MAX_BYTES = 1024 * 1024;
const MAX_COPIED_FILES = 100;
const contentKey = 'content';

export function fileObjectName(project: Project, kind: FileKind, key: string): string {
  const source = project[kind][key];
  if (source !== undefined && source.name !== `${project.name}_${key}`) return objectName(source.name);
  return objectName(key, Object.keys(project[kind]));
}

/** Mounts the configs and secrets of a service, each as one file. @throws ComposeError */
export function mountFiles(context: ServiceContext, pod: PodMounts): void {
  for (const kind of ['configs', 'secrets'] as const)
    for (const reference of context.service[kind] ?? []) mountFile(context, pod, kind, reference);
}

function mountFile(context: ServiceContext, pod: PodMounts, kind: FileKind, reference: FileReference): void {
  const { project } = context;
  const { source: key, target = key } = reference;
  const source = project[kind][key] ?? { name: key, external: true };
  const name = fileObjectName(project, kind, key);
  const isOfRoot = [reference.uid, reference.gid].every((id = '0') => id === '0');
  // The file belongs to root, so a mode that is meant for another owner would lock that one out.
  const mode = ((reference.mode ?? 0o444) | (isOfRoot ? 0 : 0o444)) & 0o777;
  const projection = { items: [{ key: contentKey, path: contentKey, mode }] };
  pod.add(
    kind === 'configs' ? { configMap: { name, ...projection } } : { secret: { secretName: name, ...projection } },
    {
      mountPath: posix.resolve(kind === 'configs' ? '/' : '/run/secrets', target),
      subPath: contentKey,
      readOnly: true,
    },
  );
  if (source.external) return;
  const metadata = resourceMetadata(context.parent, name, source);
  const content = contentOf(project, kind, key);
  pod.objects.push(kind === 'configs' ? configMapOf(metadata, [[contentKey, content]]) : secretOf(metadata, content));
}

/** An error for each config and secret of the selected services that cannot be read. */
export function findUnreadableFiles(project: Project): ComposeError[] {
  const errors: ComposeError[] = [];
  for (const kind of ['configs', 'secrets'] as const)
    for (const source of project.selected.flatMap((name) => sourcesOf(project.services[name] ?? {}, kind)))
      if (project[kind][source]?.external === false) collectError(errors, () => contentOf(project, kind, source));
  return errors;
}

/** The content of a config or secret that is not external. @throws ComposeError */
export function contentOf(project: Project, kind: FileKind, key: string): Buffer {
  const source = project[kind][key];
  const { file, environment, content } = source ?? {};
  const fail = (message: string): ComposeError => new ComposeError(positionOf(source), `${kind}.${key}: ${message}`);
  if ([file, environment, content].filter((one) => one !== undefined).length !== 1)
    throw fail(`it needs exactly one of file, environment${kind === 'configs' ? ', content' : ''} and external`);
  const text = environment === undefined ? content : project.lookup(environment);
  if (file === undefined && text === undefined) throw fail(`the variable ${environment} is not set`);
  const bytes = file === undefined ? Buffer.from(text ?? '') : readBytes(file, positionOf(source, 'file'));
  if (bytes.length > MAX_BYTES) throw fail('Kubernetes allows 1 MiB; use a bind mount');
  return bytes;
}

function secretOf(metadata: Manifest['metadata'], content: Buffer): Manifest & Secret {
  return { apiVersion: 'v1', kind: 'Secret', metadata, data: { [contentKey]: content.toString('base64') } };
}

function configMapOf(
  metadata: Manifest['metadata'],
  files: readonly (readonly [string, Buffer])[],
): Manifest & ConfigMap {
  const data: Record<string, string> = {};
  const binaryData: Record<string, string> = {};
  for (const [key, content] of files) {
    if (isUtf8(content)) data[key] = content.toString();
    else binaryData[key] = content.toString('base64');
  }
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata, data, binaryData };
}

/**
 * For a cluster that does not see this machine's files: mounts a copy of a small file, or of a small read-only directory, if it is in
 * the project's directory.
 * @returns whether it could
 */
export function mountCopy(context: ServiceContext, pod: PodMounts, { source = '', target, read_only }: Mount): boolean {
  const stats = source.startsWith(join(context.project.directory, '/')) && statSync(source, { throwIfNoEntry: false });
  if (!stats || !(stats.isFile() || (stats.isDirectory() && read_only))) return false;
  const paths = stats.isFile() ? [''] : readdirSync(source, { recursive: true, encoding: 'utf8' }).sort();
  const files = paths.flatMap((path) => {
    const file = statSync(join(source, path), { throwIfNoEntry: false });
    return file?.isFile() ? [{ path, size: file.size, mode: file.mode & 0o111 ? 0o555 : 0o444 }] : [];
  });
  const size = files.reduce((sum, file) => sum + file.size, 0);
  if (files.length === 0 || files.length > MAX_COPIED_FILES || size > MAX_BYTES) return false;
  const keyOf = (path: string): string => (path === '' ? contentKey : objectName(path, paths));
  const name = objectName(`${context.objectName}${target}`);
  const items = files.map(({ path, mode }) => ({ key: keyOf(path), path: path || contentKey, mode }));
  pod.add(
    { configMap: { name, items } },
    { mountPath: target, subPath: stats.isFile() ? contentKey : undefined, readOnly: true },
  );
  const contents = files.map(({ path }) => [keyOf(path), readBytes(join(source, path))] as const);
  pod.objects.push(configMapOf(context.metadata(name), contents));
  return true;
}
