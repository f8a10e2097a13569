// What happens in a running container after its start and before its end: `post_start`, `pre_stop` and `stop_signal`.
import { type Lifecycle, type LifecycleHandler } from '#api';
import { encodeHookSteps, type HookStep, stopSignalPrefix } from '#pods';
import { type Service } from '../load/keys';
import { type ServiceContext } from './context';

/** The signals of Linux that programs stop on. This machine may have another system. */
const signalPattern =
  /^([1-9]|[1-5]\d|6[0-4]|SIG(HUP|INT|QUIT|ABRT|KILL|USR[12]|PIPE|ALRM|TERM|CONT|TSTP|WINCH|PWR|RTMIN(\+([1-9]|1[0-5]))?|RTMAX(-([1-9]|1[0-4]))?))$/;

type Hook = NonNullable<Service['post_start']>[number];

export function lifecycleOf(context: ServiceContext): Lifecycle {
  return { postStart: handlerOf(context, 'post_start'), preStop: handlerOf(context, 'pre_stop') };
}

function handlerOf(context: ServiceContext, key: 'post_start' | 'pre_stop'): LifecycleHandler | undefined {
  const steps = (context.service[key] ?? []).map((hook) => stepOf(hook, context.service));
  if (steps.length === 0) return undefined;
  if (steps.length > 1) context.requireNestor(key, 'runs several hooks', 'join the commands with sh -c');
  if (steps.some(({ user }) => user !== undefined))
    context.requireNestor(key, 'runs a hook as another user', 'remove the key user');
  return { exec: { command: encodeHookSteps(steps) } };
}

function stepOf(hook: Hook, service: Service): HookStep {
  const variables = Object.entries(hook.environment ?? {}).flatMap(([name, value]) =>
    value === null ? [] : [`${name}=${value}`],
  );
  return {
    command: wrapCommand(hook.command, variables, hook.working_dir || undefined),
    user: otherUserOf(hook, service),
  };
}

function otherUserOf({ user }: Hook, service: Service): string | undefined {
  return user && user !== service.user ? withRootAsNumber(user) : undefined;
}

/** `user[:group]`. An image may have no `/etc/passwd`. */
export function withRootAsNumber(user: string): string {
  return user.replaceAll(/(?<=^|:)root(?=:|$)/g, '0');
}

export function hasHookOfOtherUser(service: Service): boolean {
  const { post_start: first = [], pre_stop: last = [] } = service;
  return [...first, ...last].some((hook) => otherUserOf(hook, service) !== undefined);
}

/**
 * For a command in a running container. The API takes neither variables nor a directory, so the image's `env` and `sh` set them.
 * @param variables each as `NAME=value`
 */
export function wrapCommand(command: readonly string[], variables: readonly string[], directory?: string): string[] {
  return [
    ...(directory === undefined ? [] : ['sh', '-c', 'cd "$0" && exec "$@"', directory]),
    ...(variables.length === 0 ? [] : ['env', ...variables]),
    ...command,
  ];
}

/** @throws ComposeError */
export function stopSignalAnnotationOf(context: ServiceContext): Record<string, string> {
  const { stop_signal: given } = context.service;
  if (!given) return {};
  const signal = /^\d+$/.test(given) ? given : `SIG${given.toUpperCase().replace(/^SIG/, '')}`;
  if (!signalPattern.test(signal)) throw context.error('stop_signal', `${given} is no signal; write it like SIGINT`);
  context.requireNestor('stop_signal', "overrides an image's stop signal", 'set STOPSIGNAL in the Dockerfile');
  return { [`${stopSignalPrefix}${context.objectName}`]: signal };
}
