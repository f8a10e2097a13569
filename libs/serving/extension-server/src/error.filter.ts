import { type ArgumentsHost, Catch, type ExceptionFilter, HttpException } from '@nestjs/common';
import { type FastifyReply, type FastifyRequest } from 'fastify';
import { type ControllerDependencies, InjectDependencies } from '#controller';
import { ApiError, errorMessage, genericServerResponse, internalError } from '#machinery';

/** Reports errors as a Kubernetes API server does: with a `Status`, and unknown paths with plain text. */
@Catch()
export class ErrorFilter implements ExceptionFilter {
  constructor(@InjectDependencies() private readonly dependencies: ControllerDependencies) {}

  catch(error: unknown, host: ArgumentsHost): void {
    const reply = host.switchToHttp().getResponse<FastifyReply>();
    const { method, url } = host.switchToHttp().getRequest<FastifyRequest>();
    const isUnknown = error instanceof HttpException && error.getStatus() === 404;
    if (isUnknown && url.startsWith('/apis/') && method !== 'GET' && method !== 'HEAD') {
      // All APIs here can only be read.
      return this.catch(genericServerResponse(405), host);
    }
    if (isUnknown) {
      void reply.code(404).type('text/plain; charset=utf-8').send('404 page not found\n');
      return;
    }
    const { status } = error instanceof ApiError ? error : this.unexpected(error, host);
    void reply
      .code(status.code ?? 500)
      .type('application/json')
      .send(status);
  }

  private unexpected(error: unknown, host: ArgumentsHost): ApiError {
    const path = host.switchToHttp().getRequest<FastifyRequest>().url;
    this.dependencies.logger.error({ err: error, path }, 'internal error');
    return internalError(errorMessage(error));
  }
}
