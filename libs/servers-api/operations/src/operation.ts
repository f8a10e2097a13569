import type { ZodMiniType } from 'zod/mini';
import type { Schemas } from './schemas';

/** A POST with a JSON body on the supervisor's port. Other versions send and serve it too, so its messages may only gain optional fields. */
export interface OperationContract<Request = unknown, Response extends Json<unknown> | Bytes = Json<unknown> | Bytes> {
  /** Without the leading slash. */
  readonly path: string;
  readonly description: string;
  /** The first version that serves it. Earlier versions respond with 404. */
  readonly since: string;
  /** A superseded server is one that a recovery has left out. */
  readonly servedBy: readonly ('server' | 'superseded server' | 'worker')[];
  /**
   * Who may call it besides the group `system:masters`.
   * - `administrators`: nobody else.
   * - `node`: the node that the body names in `node`.
   * - `anybody`: also callers without a certificate, so the handler must authenticate them.
   */
  readonly callers: 'administrators' | 'node' | 'anybody';
  readonly request: RequestBody<Request>;
  readonly response: Response;
}

export type OperationGroup = Readonly<Record<string, OperationContract>>;

export interface RequestBody<Request> {
  /** A function, so that callers never load zod. Absent if the handler ignores the body. */
  readonly buildSchema?: (z: Schemas) => ZodMiniType<Request>;
}

/** A response in JSON. Callers do not validate it. */
export interface Json<Value> {
  readonly format: 'json';
  /** Never set. It lets the type checker infer `Value`. */
  readonly value?: Value;
}

/** A response that is a stream of bytes. */
export interface Bytes {
  readonly format: 'bytes';
}

/** Callers send `{}`. */
export type NoBody = Record<string, never>;

export const noBody: RequestBody<NoBody> = {};

export const bytes: Bytes = { format: 'bytes' };

/** The type checker proves that whatever the schema accepts is a `Request`. */
export function body<Request>(buildSchema: (z: Schemas) => ZodMiniType<NoInfer<Request>>): RequestBody<Request> {
  return { buildSchema };
}

export function json<Value>(): Json<Value> {
  return { format: 'json' };
}
