import { type ArgumentsHost, Catch, type ExceptionFilter, HttpException } from '@nestjs/common';
import { type FastifyReply, type FastifyRequest } from 'fastify';
import { type ControllerDependencies, InjectDependencies } from '#controller';
import { ApiError, genericServerResponse, internalError } from '#machinery';

/** Reports errors with a `Status`, as the API server does. */
@Catch()
export class ErrorFilter implements ExceptionFilter {
  constructor(@InjectDependencies() private readonly dependencies: ControllerDependencies) {}

  catch(error: unknown, host: ArgumentsHost): void {
    const reply = host.switchToHttp().getResponse<FastifyReply>();
    const { url } = host.switchToHttp().getRequest<FastifyRequest>();
    const { status } = this.asApiError(error, url);
    const { retryAfterSeconds } = status.details ?? {};
    if (retryAfterSeconds !== undefined) void reply.header('retry-after', retryAfterSeconds);
    void reply.code(status.code).type('application/json').send(status);
  }

  private asApiError(error: unknown, url: string): ApiError {
    if (error instanceof ApiError) return error;
    const code = error instanceof HttpException ? error.getStatus() : (error as { statusCode?: number }).statusCode;
    if (code !== undefined && code < 500) return genericServerResponse(code);
    // The query may have secrets.
    const [path] = url.split('?');
    this.dependencies.logger.error({ err: error, path }, 'internal error');
    return internalError('the dashboard has failed; its log says why');
  }
}
