import { type ClusterView } from '../cluster-view';
import { problem, quote, type RuleResult } from '../finding';
import { pathsInLine, resolvePath } from '../logged-paths';
import { nearName } from '../near-names';
import { type Files, filesIn, type Mount, wordsOf } from '../settings';
import { type Container, containersOf, type Workload } from '../workloads';
import { type ContainerInPod } from './container-in-pod';

export const missingFile =
  /no such file|ENOENT|NoSuchFileException|cannot find module|can't open|could not find file|access jarfile|\bfile\b.*(not found|does not exist)/i;
/** Node.js looks for such a module relative to the file that imports it, or in `node_modules`. */
export const missingImport = /Cannot find (module|package) (?!['"]?\/)/;
/** These run a script whatever its `#!` line and its line endings are. */
const tolerantInterpreter = /(^|\/)(python[\d.]*|node|ruby|perl|php)$/;

function hasPath(files: Files, path: string): boolean {
  return [...files.keys()].some((file) => `${file}/`.startsWith(`${path}/`));
}

/** Where a path of the container is in a volume. Undefined if it is outside of the mount. */
function pathInVolume({ mountPath, subPath }: Mount, path: string): string | undefined {
  const directory = mountPath.replace(/\/?$/, '/');
  if (!`${path}/`.startsWith(directory)) return undefined;
  return [subPath, path.slice(directory.length)].filter(Boolean).join('/');
}

/** The mount that a path is in. Of nested mounts, the innermost one wins. */
export function mountOf({ volumeMounts = [] }: Container, path: string): Mount | undefined {
  return volumeMounts
    .filter((mount) => pathInVolume(mount, path) !== undefined)
    .toSorted((a, b) => b.mountPath.length - a.mountPath.length)[0];
}

/** The files that a line names, as far as it is known where they are in the container. The likeliest one is first. */
export function absolutePathsIn(line: string, { workingDir }: Container): string[] {
  return pathsInLine(line).flatMap((path) => resolvePath(path, workingDir) ?? []);
}

function missingSubPaths(
  view: ClusterView,
  { workload, container, field }: Pick<ContainerInPod, 'workload' | 'container' | 'field'>,
): RuleResult[] {
  return (container.volumeMounts ?? []).flatMap((mount, index) => {
    const { name: volume, subPath, mountPath: path } = mount;
    const files = subPath ? filesIn(view, workload, mount) : undefined;
    if (!subPath || files === undefined || hasPath(files, subPath)) return [];
    return problem(
      'sub-path-missing',
      { volume, subPath, path },
      { field: [...field, 'volumeMounts', index, 'subPath'], suggestion: nearName(subPath, [...files.keys()]) },
    );
  });
}

/** Charts mount files that they create only with some values, so without a crash only a likely misspelling counts. */
export function misspelledSubPaths(view: ClusterView, workload: Workload): RuleResult[] {
  return containersOf(workload.spec)
    .flatMap((each) => missingSubPaths(view, { workload, ...each }))
    .filter(({ suggestion }) => suggestion !== undefined)
    .map((found) => ({ ...found, severity: 'warning' }));
}

/** It looks at a running pod, which also has the claims of a StatefulSet and the containers that webhooks add. */
export function unmountedClaims({ pods }: Workload): RuleResult[] {
  const spec = pods.find(({ status }) => status?.phase === 'Running')?.spec;
  if (spec?.volumes === undefined) return [];
  const used = containersOf(spec).flatMap(({ container: { volumeMounts = [], volumeDevices = [] } }) => [
    ...volumeMounts,
    ...volumeDevices,
  ]);
  return spec.volumes
    .filter(({ name, persistentVolumeClaim }) => persistentVolumeClaim && !used.some((use) => use.name === name))
    .map(({ name }) =>
      problem('claim-not-mounted', { volume: name }, { severity: 'warning', field: ['containers', 0] }),
    );
}

/** The mount that explains a line about a file. */
export function mountProblem(line: string, subject: ContainerInPod, view: ClusterView): RuleResult | undefined {
  const { container } = subject;
  if (/is a directory|EISDIR|not a directory/i.test(line)) {
    const paths = absolutePathsIn(line, container);
    // A container runtime names the mount by its path on the node, which ends with the mountPath.
    const isNamed = (mountPath: string): boolean => paths.some((path) => path.endsWith(mountPath.replace(/\/$/, '')));
    const subPath = missingSubPaths(view, subject).find(
      ({ params }) => paths.length === 0 || isNamed(String(params['path'])),
    );
    return subPath ?? mountedAsDirectory(view, subject, paths.length === 0 ? hasFileExtension : isNamed);
  }
  const isMissing = missingFile.test(line) || /\/\S+: not found$/.test(line);
  const [written] = isMissing && !missingImport.test(line) ? pathsInLine(line) : [];
  const path = written && resolvePath(written, container.workingDir);
  return path ? hiddenFileProblem(view, subject, path) : undefined;
}

/** `conf.d` is a directory by convention. */
export function hasFileExtension(path: string): boolean {
  return /[^/]\.(?!d$)[a-z]\w*$/i.test(path);
}

/** Without `subPath`, a mount at the path of a file is a directory. */
function mountedAsDirectory(
  view: ClusterView,
  { workload, container, field }: ContainerInPod,
  isSuspect: (mountPath: string) => boolean,
): RuleResult | undefined {
  const mount = container.volumeMounts?.find(
    (each) => !each.subPath && filesIn(view, workload, each) && isSuspect(each.mountPath),
  );
  return (
    mount &&
    problem(
      'mounted-as-directory',
      { volume: mount.name, path: mount.mountPath },
      { field: [...field, 'volumeMounts'] },
    )
  );
}

function hiddenFileProblem(view: ClusterView, subject: ContainerInPod, path: string): RuleResult | undefined {
  const { workload, container, field } = subject;
  const mount = mountOf(container, path);
  const files = mount && filesIn(view, workload, mount);
  const wanted = mount && pathInVolume(mount, path);
  if (mount === undefined || files === undefined || !wanted || hasPath(files, wanted)) return undefined;
  return problem(
    'file-not-in-volume',
    { container: container.name, path, volume: mount.name, mountPath: mount.mountPath },
    {
      field: [...field, 'volumeMounts'],
      suggestion: nearName(wanted, [...files.keys()]),
      evidence: quote('spec', `files of the volume: ${[...files.keys()].join(', ')}`),
    },
  );
}

/** A script from a ConfigMap whose first line makes the kernel look for the interpreter `/bin/sh\r`. */
export function lineEndingProblem(view: ClusterView, subject: ContainerInPod): RuleResult | undefined {
  const { workload, container, field } = subject;
  const words = wordsOf(container)
    .flatMap((word) => word.split(/[\s;&|'"]+/))
    .filter((word) => word !== '' && !word.startsWith('-'));
  const paths = words
    .filter((_, index) => !tolerantInterpreter.test(words[index - 1] ?? ''))
    .flatMap((word) => resolvePath(word, container.workingDir) ?? []);
  const script = paths.find((path) => {
    const mount = mountOf(container, path);
    const content = mount && filesIn(view, workload, mount)?.get(pathInVolume(mount, path) ?? '');
    return /^#![^\n]*\r\n/.test(content ?? '');
  });
  if (script === undefined) return undefined;
  return problem('script-line-endings', { container: container.name, path: script }, { field: [...field, 'command'] });
}
