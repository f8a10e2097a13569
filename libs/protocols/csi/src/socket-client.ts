import { closeSync, openSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import {
  Client,
  type ClientUnaryCall,
  credentials,
  type MethodDefinition,
  type ServiceError,
  status,
} from '@grpc/grpc-js';

export type Call = <Request, Response>(
  method: MethodDefinition<Request, Response>,
  request: Request,
) => Promise<Response>;

export interface SocketClient {
  /** Rejects with an `Error` that has the text of Go's gRPC clients: `rpc error: code = NotFound desc = …`. */
  readonly call: Call;
  /** Pending calls reject. */
  close(): void;
}

/** The kubelet's limit for operations of drivers. */
const timeoutMs = 120_000;
/** Linux's limit for the path of a socket (unix(7)). */
const maxPathBytes = 107;

/** A client for gRPC services on a Unix socket. Connects on first use, and again if the server was restarted. */
export function connectSocket(socket: string): SocketClient {
  // A driver binds a short path in its container. The same socket may have a much longer path on the host.
  let directory = Buffer.byteLength(socket) > maxPathBytes ? openSync(dirname(socket), 'r') : undefined;
  const address = directory === undefined ? socket : `/proc/self/fd/${directory}/${basename(socket)}`;
  const client = new Client(`unix:${address}`, credentials.createInsecure(), {
    'grpc.enable_http_proxy': 0,
    'grpc.initial_reconnect_backoff_ms': 100,
    'grpc.max_reconnect_backoff_ms': 2_000,
  });
  const pending = new Set<ClientUnaryCall>();
  return {
    call: (method, request) =>
      new Promise((resolve, reject) => {
        const { path, requestSerialize, responseDeserialize } = method;
        const options = { deadline: Date.now() + timeoutMs };
        const call = client.makeUnaryRequest(
          path,
          requestSerialize,
          responseDeserialize,
          request,
          options,
          (error, response) => {
            pending.delete(call);
            if (error !== null) reject(new Error(textOf(error), { cause: error }));
            else resolve(response!);
          },
        );
        pending.add(call);
      }),
    close: () => {
      for (const call of pending) call.cancel();
      client.close();
      if (directory !== undefined) closeSync(directory);
      directory = undefined;
    },
  };
}

/** These say nothing about the operation: it may be in progress, or succeed later. */
const uncertain: readonly unknown[] = [
  status.CANCELLED,
  status.DEADLINE_EXCEEDED,
  status.UNAVAILABLE,
  status.RESOURCE_EXHAUSTED,
  status.ABORTED,
];

/** Whether an error of `call` is the driver's response that it did not do what was asked. */
export function isRefusal(error: unknown): boolean {
  const code = codeOf(error);
  return code !== undefined && !uncertain.includes(code);
}

/** Whether an error of `call` is the driver's response that the volume does not exist. */
export function isNotFound(error: unknown): boolean {
  return codeOf(error) === status.NOT_FOUND;
}

function codeOf(error: unknown): unknown {
  return error instanceof Error ? (error.cause as Partial<ServiceError> | undefined)?.code : undefined;
}

function textOf({ code, details }: ServiceError): string {
  const name = status[code] ?? 'UNKNOWN';
  const words = name.split('_').map((word) => word.charAt(0) + word.slice(1).toLowerCase());
  return `rpc error: code = ${words.join('')} desc = ${details}`;
}
