import { type Readable } from 'node:stream';
import { applyDecorators, Body, createParamDecorator, HttpCode, type PipeTransform, Post } from '@nestjs/common';
import { type FastifyReply } from 'fastify';
import { UserError } from '#machinery';
import { type Bytes, type Json, type NoBody, type OperationContract, parseRequest } from '#servers-api/operations';
import { ServedOperation } from './caller.guard';

type Result<Response> = Response extends Json<infer Value> ? Value : Readable;

type Handler<Request, Response> = (
  ...parameters: [Request] extends [NoBody] ? [signal: AbortSignal] : [request: Request, signal: AbortSignal]
) => Result<Response> | Promise<Result<Response>>;

type HandlerDecorator<Expected> = <Method extends Expected>(
  target: object,
  key: string,
  descriptor: TypedPropertyDescriptor<Method>,
) => void;

/** Refuses an invalid body with 400, after the guard and before the handler. */
class RequestPipe implements PipeTransform {
  constructor(private readonly operation: OperationContract) {}

  transform(body: unknown): Promise<unknown> {
    return parseRequest(this.operation, body);
  }
}

/**
 * Makes a method the handler of an operation, in a controller without a path prefix. If the operation has a request, the first parameter
 * gets the validated body; it needs no `@Body()`. The caller gets the message of an error that the handler throws.
 */
export function Operation<Request, Response extends Json<unknown> | Bytes>(
  operation: OperationContract<Request, Response>,
): HandlerDecorator<Handler<Request, Response>> {
  return (target, key, descriptor) => {
    applyDecorators(Post(operation.path), HttpCode(200), ServedOperation(operation))(target, key, descriptor);
    if (operation.request.buildSchema !== undefined) Body(new RequestPipe(operation))(target, key, 0);
  };
}

/** An `AbortSignal` that aborts when the caller is gone, or the supervisor stops. */
export const CallerSignal = createParamDecorator((_: unknown, context): AbortSignal => {
  const closed = new AbortController();
  const abort = (): void => closed.abort(new UserError('the caller has closed the connection'));
  const response = context.switchToHttp().getResponse<FastifyReply>().raw;
  if (response.destroyed) abort();
  response.once('close', abort);
  return closed.signal;
});
