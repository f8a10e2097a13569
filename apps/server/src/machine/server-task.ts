import { type ProcessName } from '#cluster';
import { type KeyValueStore } from '#store';
import { type Logger } from '#telemetry';
import { type LocalServer } from './local-server';
import { type ServerList } from './server-list';

/** The processes of this server. */
export interface ServerProcesses {
  /** Those that this server runs, in the order of their start. */
  names(): ProcessName[];
  /** Stops the process, and starts it with its current settings. Resolves when it is ready; rejects if it is not within two minutes. */
  restart(name: ProcessName): Promise<void>;
  /** Does nothing if the process runs. */
  start(name: ProcessName): void;
  /** Stops a process, which then no longer counts as one of this server. */
  remove(name: ProcessName): Promise<void>;
  /** Sends SIGHUP to `nats-server`, which then reads its configuration and certificates again. */
  reloadNats(): void;
}

/** What the supervisor offers to its tasks. */
export interface Server extends LocalServer {
  readonly servers: ServerList;
  readonly processes: ServerProcesses;
  readonly logger: Logger;
  /** Aborts when the supervisor stops. */
  readonly signal: AbortSignal;
  /** Calls `use` with a connection to the store, and closes it afterwards. Keys of tasks begin with `/nestor/`. */
  withStore<T>(use: (store: KeyValueStore) => Promise<T>): Promise<T>;
  /**
   * Runs `ensureServerKeys` for the current servers, and makes `nats-server` use the result. Calls take turns.
   * @returns the names of the new certificates
   */
  refreshKeys(): Promise<readonly string[]>;
  /** Stops all processes, and starts the supervisor again from the installed files. Pods keep running. */
  restartSupervisor(): void;
}

/** A task's part of `nestor status`. */
export interface StatusSection {
  /** For people. */
  readonly lines: readonly string[];
  /** Any problem makes `nestor status` fail. */
  readonly problems: readonly string[];
  /** For `--output json`. */
  readonly details?: unknown;
}

/**
 * Resolves with JSON data, or with a `Readable` of bytes. The caller gets the message of an error.
 * @param signal aborts when the caller is gone, or the supervisor stops
 */
export type RequestHandler<Body = never> = (body: Body, signal: AbortSignal) => unknown;

export interface RunningTask {
  /** Called before the processes stop. */
  stop?(): Promise<void> | void;
  /** Has six seconds. */
  status?(): Promise<StatusSection> | StatusSection;
  /** By name. `askServer(…, '<task>/<name>')` calls one. Callers have a certificate of the group `system:masters`. */
  readonly requests?: Readonly<Record<string, RequestHandler>>;
  /** The same for administrators, and for the node that the body names. */
  readonly nodeRequests?: Readonly<Record<string, RequestHandler<{ readonly node: string; readonly name?: unknown }>>>;
  /** The same for callers without a certificate, whose body the handler must check. */
  readonly publicRequests?: Readonly<Record<string, RequestHandler<unknown>>>;
}

/** Work that the supervisor of each server does beside running the processes. */
export interface ServerTask {
  readonly name: string;
  /** Called before the processes start, so it must not wait for the store or the API. */
  start(server: Server): Promise<RunningTask> | RunningTask;
}
