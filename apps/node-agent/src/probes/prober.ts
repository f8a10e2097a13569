import { type IntOrString, type LifecycleHandler, type Probe } from '#api';
import { type Clock, type DeepReadonly, delay, errorMessage, formatDuration, goQuote } from '#machinery';
import { decodeHookSteps, type HookStep } from '#pods';
import { type ContainerRuntime, execBounded } from '#runtime';
import { expand } from '../pod-model/expand';
import { type ContainerSpec } from '../pod-model/pod-containers';
import { tcpConnect } from './dial';
import { grpcCheck } from './grpc-action';
import { httpGet, httpTarget } from './http-action';
import { type ProbeResult } from './probe-state';

export interface ProbeTarget {
  readonly containerId: string;
  readonly container: ContainerSpec;
  /** Address of the pod, or of the node if the pod uses its network. */
  readonly ip: string;
}

/** Runs a probe once. Never rejects: if the probe cannot be run, the outcome is `unknown`. */
export async function runProbe(
  runtime: ContainerRuntime,
  probe: DeepReadonly<Probe>,
  target: ProbeTarget,
  timeoutMs: number,
): Promise<ProbeResult> {
  const { httpGet: http, tcpSocket, grpc, exec } = probe;
  const { container, ip, containerId } = target;
  try {
    if (exec !== undefined) return await execProbe(runtime, containerId, expanded(exec.command, container), timeoutMs);
    if (http !== undefined) return await httpGet(httpTarget(http, resolvePort(http.port, container), ip), timeoutMs);
    if (tcpSocket !== undefined) {
      const host = tcpSocket.host === undefined || tcpSocket.host === '' ? ip : tcpSocket.host;
      return await tcpConnect(host, resolvePort(tcpSocket.port, container), timeoutMs);
    }
    if (grpc !== undefined) return await grpcCheck(ip, grpc.port, grpc.service ?? '', timeoutMs);
    return { outcome: 'unknown', message: `missing probe handler for ${container.name}` };
  } catch (error) {
    return { outcome: 'unknown', message: errorMessage(error) };
  }
}

/** As in the kubelet, a variable with `valueFrom` counts as empty. */
function expanded(command: readonly string[] = [], { env = [] }: ContainerSpec): string[] {
  const values = new Map(env.map(({ name, value = '' }) => [name, value]));
  return command.map((part) => expand(part, (name) => values.get(name)));
}

async function execProbe(
  runtime: ContainerRuntime,
  containerId: string,
  command: readonly string[],
  timeoutMs: number,
): Promise<ProbeResult> {
  const { exitCode, stdout, stderr, timedOut } = await runtime.execSync(containerId, command, timeoutMs);
  if (timedOut) {
    return {
      outcome: 'failure',
      message: `command timed out: ${goQuote(command.join(' '))} timed out after ${formatDuration(timeoutMs)}`,
    };
  }
  const output = Buffer.concat([stdout, stderr])
    .subarray(0, 10 * 1024)
    .toString('utf8');
  return { outcome: exitCode === 0 ? 'success' : 'failure', message: output };
}

/** What a lifecycle hook acts on. */
export interface HookTarget extends Omit<ProbeTarget, 'ip'> {
  /** Undefined for simulated pods, whose addresses may belong to other machines: HTTP requests succeed without being sent. */
  readonly ip: string | undefined;
  /** Whether a step of the hook may run as another user than the container. */
  readonly mayChangeUser: boolean;
}

interface HookRun {
  readonly runtime: ContainerRuntime;
  readonly clock: Clock;
  /** Ends a `sleep` hook, and keeps further steps from starting. */
  readonly signal: AbortSignal;
}

/** Runs a postStart or preStop hook, and rejects if it fails. */
export async function runHook(
  run: HookRun,
  hook: DeepReadonly<LifecycleHandler>,
  target: HookTarget,
  timeoutMs: number,
): Promise<void> {
  const { container, ip } = target;
  if (hook.sleep !== undefined) return delay(run.clock, Number(hook.sleep.seconds) * 1000, run.signal);
  if (hook.exec !== undefined)
    for (const step of decodeHookSteps(hook.exec.command ?? [])) await runStep(run, step, target, timeoutMs);
  if (hook.httpGet !== undefined && ip !== undefined) {
    const port = resolvePort(hook.httpGet.port, container);
    const target = httpTarget(hook.httpGet, port, ip, 'kube-lifecycle/1.36');
    const { outcome, message } = await httpGet(target, timeoutMs);
    // As upstream, any HTTP response is a success.
    if (outcome !== 'success' && !message.startsWith('HTTP probe failed with statuscode')) throw new Error(message);
  }
}

async function runStep(
  { runtime, clock, signal }: HookRun,
  { command, user }: HookStep,
  { containerId, mayChangeUser }: HookTarget,
  timeoutMs: number,
): Promise<void> {
  signal.throwIfAborted();
  const subject = `command '${command.join(' ')}'`;
  if (user !== undefined && !mayChangeUser)
    throw new Error(
      `${subject} cannot run as ${user}, because the container has runAsUser, runAsGroup or runAsNonRoot`,
    );
  const { exitCode, stdout, stderr, timedOut } = await (user === undefined
    ? runtime.execSync(containerId, command, timeoutMs)
    : execBounded(clock, command, timeoutMs, (options) => runtime.exec(containerId, { ...options, user })));
  if (timedOut) throw new Error(`${subject} timed out`);
  const output = Buffer.concat([stdout, stderr]).toString('utf8');
  if (exitCode !== 0) throw new Error(`${subject} exited with ${exitCode}: ${output}`);
}

/** Resolves a port number or the name of a container port. Throws if it is neither. */
export function resolvePort(port: DeepReadonly<IntOrString>, container: ContainerSpec): number {
  const named = container.ports?.find(({ name }) => name === port)?.containerPort;
  const number = named ?? Number(port);
  if (!Number.isInteger(number) || number < 1 || number > 65_535) {
    throw new Error(`invalid port number: ${String(port)}`);
  }
  return number;
}
