import { Readable } from 'node:stream';
import {
  type ArgumentsHost,
  type CallHandler,
  Catch,
  type ExceptionFilter,
  type ExecutionContext,
  HttpException,
  Inject,
  Injectable,
  Module,
  type NestInterceptor,
} from '@nestjs/common';
import { APP_FILTER, APP_GUARD, APP_INTERCEPTOR } from '@nestjs/core';
import { type FastifyReply } from 'fastify';
import { map, type Observable } from 'rxjs';
import { errorMessage, UserError } from '#machinery';
import { type Logger } from '#telemetry';
import { LOGGER } from '../local-server';
import { CallerGuard } from './caller.guard';

/** Sends strings and `undefined` as JSON too. Logs a stream that fails, because its caller only sees a closed connection. */
@Injectable()
class ResponseInterceptor implements NestInterceptor {
  constructor(@Inject(LOGGER) private readonly logger: Logger) {}

  intercept(context: ExecutionContext, next: CallHandler): Observable<Readable | string> {
    const reply = context.switchToHttp().getResponse<FastifyReply>();
    const encode = (result: unknown): Readable | string => {
      if (result instanceof Readable)
        return result.on('error', (err) => this.logger.error({ err, request: reply.request.url }, 'a response failed'));
      void reply.type('application/json');
      return JSON.stringify(result ?? null);
    };
    return next.handle().pipe(map(encode));
  }
}

@Catch()
class MessageFilter implements ExceptionFilter {
  constructor(@Inject(LOGGER) private readonly logger: Logger) {}

  catch(error: unknown, host: ArgumentsHost): void {
    const reply = host.switchToHttp().getResponse<FastifyReply>();
    const { url } = reply.request;
    const status = error instanceof HttpException ? error.getStatus() : error instanceof UserError ? 400 : 500;
    if (status === 500) this.logger.error({ err: error, request: url }, 'a request failed');
    const message = status === 404 ? `this server does not know the request ${url}` : errorMessage(error);
    void reply.status(status).send({ message });
  }
}

/** What all routes on the supervisor's port share. */
@Module({
  providers: [
    { provide: APP_GUARD, useClass: CallerGuard },
    { provide: APP_INTERCEPTOR, useClass: ResponseInterceptor },
    { provide: APP_FILTER, useClass: MessageFilter },
  ],
})
export class ApiModule {}
