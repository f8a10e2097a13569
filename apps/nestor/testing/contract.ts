import { type resources } from '#api';
import { type Clock } from '#machinery';
import { type ObjectRef } from './object-ref';

/**
 * The interface between the test and the cluster. Responses are the JSON of an `Outcome`, and the test parses them. A test runner
 * may give each test its own built-in classes, and objects with another `Object` are not strictly equal to the test's.
 */
export interface Host {
  readonly server: string;
  readonly kubeconfig: string;
  readonly nodes: readonly string[];
  readonly clock: Clock;
  /** Calls a method of the administrator's `ObjectClient`. */
  call(method: string, args: readonly unknown[]): Promise<string>;
  /** Applies a text with manifests, or objects. */
  apply(manifests: unknown): Promise<string>;
  /** @param condition a predicate is called with the object as JSON */
  waitFor(
    ref: ObjectRef,
    condition: string | ((json: string) => Promise<boolean>),
    options: { readonly namespace?: string; readonly timeoutMs?: number },
  ): Promise<string>;
  advance(duration: number | string): Promise<string>;
  /** Writes the kubeconfig to a file, which `stop` removes, and resolves with its path. */
  writeKubeconfig(): Promise<string>;
  stopNode(name: string): Promise<string>;
  stop(): Promise<string>;
}

export interface HostOptions {
  readonly nodes: number;
  /** Keys of `cluster.yaml`. */
  readonly [key: string]: unknown;
}

export interface HostModule {
  startHost(options: HostOptions): Promise<Host>;
  readonly resources: typeof resources;
}

/** The result of a call: `status` of an `ApiError`, the message of another `error`, or the `value`. */
export interface Outcome {
  readonly value?: unknown;
  readonly status?: unknown;
  readonly error?: string;
}
