/// <reference lib="esnext.disposable" preserve="true" />
import { type Type } from '@nestjs/common';
import { connect } from '#client';
import { checkOptions } from '../definition-error';
import { definitionOf } from '../operator';
import { OperatorRuntime } from './operator-runtime';
import { type StartOptions, startOptions } from './start-options';

export interface RunningOperator extends AsyncDisposable {
  /** The port of `/livez`, `/readyz` and `/metrics`, if they are served. */
  readonly healthPort: number | undefined;
  /** A provider of the operator's modules. */
  get<T>(token: Type<T> | string | symbol): T;
  /** Whether this replica reconciles. */
  isLeader(): boolean;
  /**
   * Whether it does nothing until a watch event arrives or a timer of its clock fires: no key is queued or being reconciled, and no
   * request waits for its response. Ask in a macrotask of your own, such as `setImmediate`.
   */
  isIdle(): boolean;
  /** What keeps it from working now, such as a cache that it may not list. Empty if nothing does. */
  problems(): string[];
  /** Waits up to 5 s for running `reconcile` calls, releases the Lease, and closes everything. May be called again. */
  stop(): Promise<void>;
  /** Like a crash: from this call on no request is sent, and no response reaches a reconciler. Waits for no timer. */
  kill(): Promise<void>;
}

/**
 * Starts an operator in this process. Resolves without waiting for the API, except to `install`: caches and leader election retry in
 * the background, and log what is wrong.
 * @param module a class with `@Operator`
 */
export async function startOperator(module: Type<unknown>, options: StartOptions = {}): Promise<RunningOperator> {
  checkOptions('startOperator', options, startOptions);
  const operator = definitionOf(module);
  const { kubeconfig, context, clock } = options;
  const own = options.connection ? undefined : await connect({ kubeconfig, context, clock, userAgent: operator.name });
  const runtime = new OperatorRuntime(operator, {
    ...options,
    connection: options.connection ?? own!,
    namespace: options.namespace ?? own?.namespace ?? 'default',
    onStopped: async () => own?.close(),
  });
  try {
    await runtime.start(module);
    return runtime;
  } catch (error) {
    await runtime.stop();
    throw error;
  }
}
