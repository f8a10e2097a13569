import { resources } from '#api';
import { labelValue, loadProject, suggestion } from '#compose';
import { compareText, groupBy, UserError } from '#machinery';
import { type ComposeOptions, projectOptionsOf, withProjectErrors } from './options';
import { splitByService } from './pod-members';
import { type LivePod } from './pod-state';
import { type ProjectObjects, serviceOf } from './project-objects';

export interface ReplicaPod {
  readonly service: string;
  /** From 1, by age. */
  readonly index: number;
  readonly pod: LivePod;
}

/** The pods of the named services, or of all. */
export async function replicaPods(objects: ProjectObjects, named: readonly string[] = []): Promise<ReplicaPod[]> {
  const order = (pod: LivePod): string =>
    [serviceOf(pod), pod.metadata?.creationTimestamp, pod.metadata?.name].join(' ');
  const pods = (await objects.list(resources.pods))
    .flatMap(splitByService)
    .toSorted((a, b) => compareText(order(a), order(b)));
  return [...groupBy(pods, (pod) => serviceOf(pod) ?? '')]
    .filter(([service]) => service !== '' && (named.length === 0 || named.map(labelValue).includes(service)))
    .flatMap(([service, own]) => own.map((pod, index) => ({ service, index: index + 1, pod })));
}

/** @throws UserError for a name that is neither in the cluster nor in the files */
export async function checkServiceNames(
  objects: ProjectObjects,
  named: readonly string[],
  options: ComposeOptions,
): Promise<void> {
  const running = (await replicaPods(objects)).map(({ service }) => service);
  const [missing, ...others] = named.filter((name) => !running.includes(labelValue(name)));
  if (missing === undefined) return;
  const isOnlyNamed = options.projectName !== undefined && options.file === undefined;
  if (isOnlyNamed) throw new UserError(`${objects.project} runs no service ${missing}${suggestion(missing, running)}`);
  await withProjectErrors(() =>
    loadProject(
      projectOptionsOf(options, () => undefined),
      [missing, ...others],
    ),
  );
}
