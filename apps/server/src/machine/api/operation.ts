import { applyDecorators, createParamDecorator, HttpCode, Post } from '@nestjs/common';
import { type FastifyReply } from 'fastify';
import { UserError } from '#machinery';
import { type Callers, OpenTo } from './caller.guard';

/**
 * Declares a route for `askServer`: a POST with JSON. The handler returns JSON data or a `Readable` of bytes, and the caller gets the
 * message of an error. Servers of other versions call it, so its name, request and response must stay compatible.
 */
export function Operation(name: string, callers: Callers = 'administrators'): MethodDecorator {
  return applyDecorators(Post(name), HttpCode(200), OpenTo(callers));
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
