import { resources } from '#api';
import { labelValue, loadProject, suggestion } from '#compose';
import { compareText, UserError } from '#machinery';
import { splitByService } from './pod-members';
import { type LivePod, podStateOf } from './pod-state';
import { type ProjectObjects, serviceOf } from './project-objects';
import { type Session } from './session';

export interface ReplicaPod {
  readonly service: string;
  /** From 1, by age. */
  readonly index: number;
  readonly pod: LivePod;
}

/** The pods of the named services, or of all. */
export async function replicaPods(objects: ProjectObjects, named: readonly string[] = []): Promise<ReplicaPod[]> {
  return selectReplicas(await objects.list(resources.pods), named);
}

export function selectReplicas(all: readonly LivePod[], named: readonly string[]): ReplicaPod[] {
  const order = (pod: LivePod): string =>
    [serviceOf(pod), pod.metadata?.creationTimestamp, pod.metadata?.name].join(' ');
  const pods = all.flatMap(splitByService).toSorted((a, b) => compareText(order(a), order(b)));
  return [...Map.groupBy(pods, (pod) => serviceOf(pod) ?? '')]
    .filter(([service]) => service !== '' && (named.length === 0 || named.map(labelValue).includes(service)))
    .flatMap(([service, own]) => own.map((pod, index) => ({ service, index: index + 1, pod })));
}

/** Rejects with `UserError` or `ComposeError` for a name that is neither in the cluster nor in the files */
export async function checkServiceNames({ objects, source }: Session, named: readonly string[]): Promise<void> {
  if (named.length === 0) return;
  const running = (await replicaPods(objects)).map(({ service }) => service);
  const [missing, ...others] = named.filter((name) => !running.includes(labelValue(name)));
  if (missing === undefined) return;
  const isOnlyNamed = source.projectName !== undefined && source.files === undefined;
  if (isOnlyNamed) throw new UserError(`${objects.project} runs no service ${missing}${suggestion(missing, running)}`);
  loadProject({ ...source, note: () => undefined }, [missing, ...others]);
}

export async function listRunningPods(objects: ProjectObjects, service: string): Promise<LivePod[]> {
  const pods = (await replicaPods(objects, [service])).map(({ pod }) => pod);
  return pods.filter((pod) => podStateOf(pod, objects.clock.now()).state === 'running');
}

/** The running replica with this index, or all. Rejects with `UserError` if there is none. */
export async function requireRunningPods(
  session: Session,
  service: string,
  index?: number,
): Promise<[LivePod, ...LivePod[]]> {
  const running = await listRunningPods(session.objects, service);
  const [first, ...others] = index === undefined ? running : running.slice(index - 1, index);
  if (first !== undefined) return [first, ...others];
  await checkServiceNames(session, [service]);
  const problem = running.length === 0 ? 'is not running' : `has no replica ${index}`;
  throw new UserError(`the service ${service} ${problem}; see nestor compose ps --all`);
}
