import { Catch, type RpcExceptionFilter } from '@nestjs/common';
import { type CustomTransportStrategy, BaseRpcContext, Server } from '@nestjs/microservices';
import { type Observable, lastValueFrom, throwError } from 'rxjs';
import { type Bus, type BusSubscription, type Message, type Payload } from '#bus';

/**
 * Nest's server for a bus. `@MessagePattern('subject')` serves requests, which servers with the same queue name share;
 * `@EventPattern('subject')` receives published messages. Exceptions are sent to the caller, or logged by the bus for events.
 */
export class BusServer extends Server implements CustomTransportStrategy {
  private readonly subscriptions: BusSubscription[] = [];

  /** `close` ends the subscriptions but not the bus, which belongs to the caller. */
  constructor(
    private readonly bus: Bus,
    private readonly queue: string,
  ) {
    super();
  }

  listen(callback: (error?: unknown) => void): void {
    for (const [subject, handler] of this.messageHandlers) {
      const handle = async (message: Message): Promise<Payload> => {
        const result: unknown = await handler(message.payload, new BaseRpcContext([message.subject]));
        const stream = this.transformToObservable(result) as Observable<Payload | undefined>;
        return (await lastValueFrom(stream, { defaultValue: undefined })) ?? null;
      };
      this.subscriptions.push(
        handler.isEventHandler === true
          ? this.bus.subscribe(subject, async (message) => {
              await handle(message);
            })
          : this.bus.serve(subject, this.queue, handle),
      );
    }
    callback();
  }

  close(): void {
    for (const subscription of this.subscriptions.splice(0)) subscription.close();
  }

  /** A bus has no events of its own. */
  on(): void {}

  unwrap<T>(): T {
    return this.bus as T;
  }
}

/** Hands an exception to the bus as it is. Nest's own filter would replace its message by "Internal server error". */
@Catch()
export class RethrowFilter implements RpcExceptionFilter {
  catch(error: unknown): Observable<never> {
    return throwError(() => error);
  }
}
