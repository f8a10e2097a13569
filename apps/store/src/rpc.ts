import { setMaxListeners } from 'node:events';
import { status } from '@grpc/grpc-js';
import { Inject, Injectable } from '@nestjs/common';
import { StoreError } from '#store';
import { Admission } from './admission';
import { Authenticator } from './authenticator';
import { type Call, type Credentials } from './call';
import { DEPENDENCIES, type StoreServerDependencies } from './config';
import { GrpcCall } from './grpc/grpc-call';
import { METRICS, type StoreServerMetrics } from './metrics';
import { type ServedMethod } from './served-method';
import { ServedMethods } from './served-methods';
import { type Status, statusOf } from './status';

/** Dispatches gRPC calls to the handlers, with authentication, metrics, and error translation. */
@Injectable()
export class Rpc {
  /** Aborts all calls when the server stops. */
  readonly stopping = new AbortController();

  constructor(
    @Inject(DEPENDENCIES) private readonly dependencies: StoreServerDependencies,
    @Inject(METRICS) private readonly metrics: StoreServerMetrics,
    private readonly methods: ServedMethods,
    private readonly authenticator: Authenticator,
    private readonly admission: Admission,
  ) {
    // Each watch stream adds a listener.
    setMaxListeners(0, this.stopping.signal);
  }

  /** The gRPC status for an error. Logs unexpected errors. */
  failure(path: string, error: unknown): Status {
    const known = statusOf(error);
    if (known === undefined) this.dependencies.logger.error({ err: error, path }, 'unexpected error in a call');
    if (error instanceof StoreError && error.code === 'corrupt')
      this.dependencies.logger.error({ err: error, path }, 'the store is corrupt');
    return known ?? { code: status.INTERNAL, details: 'internal error' };
  }

  serve(path: string, call: GrpcCall): void {
    const method = this.methods.byPath.get(path);
    if (method === undefined) return this.refuse(path, call);
    const { definition, kind } = method;
    const metrics = this.metrics.call(path, kind);
    const run = (work: Promise<void>): void => {
      work.then(
        () => call.finish(),
        (error: unknown) => {
          if (!call.isOver) call.fail(this.failure(path, error));
        },
      );
    };
    const context = new RpcCall(call, this.authenticator, this.stopping.signal);
    if (method.kind === 'bidi_stream') {
      call.open({ definition, metrics });
      return run(this.admit(method, context, () => serveBidiStream(call, method, context)));
    }
    const respond = method.kind === 'unary' ? serveUnary : serveServerStream;
    call.open({
      definition,
      metrics,
      onMessage: (request) =>
        run(this.admit(method, context, () => respond(call, method as never, request, context), request)),
    });
  }

  private admit(
    { kind, definition: { path } }: ServedMethod,
    context: RpcCall,
    work: () => Promise<void>,
    request?: unknown,
  ): Promise<void> {
    const { admission } = this;
    const refusal = admission.refusal(path, request, context.requiresLeader);
    if (refusal !== undefined) return Promise.reject(refusal);
    const result = context.onceTokenIsKnown(work);
    if (kind === 'unary' || !context.requiresLeader) return result;
    return result.finally(admission.monitorStream((error) => context.abandon(error, this.failure(path, error))));
  }

  private refuse(path: string, call: GrpcCall): void {
    const [, service = '', method = ''] = path.split('/');
    const details = [...this.methods.byPath.keys()].some((known) => known.startsWith(`/${service}/`))
      ? `unknown method ${method} for service ${service}`
      : `unknown service ${service}`;
    call.fail({ code: status.UNIMPLEMENTED, details });
  }
}

async function serveUnary(
  call: GrpcCall,
  method: ServedMethod & { kind: 'unary' },
  request: unknown,
  context: Call,
): Promise<void> {
  call.send(await method.handle(request, context));
}

async function serveServerStream(
  call: GrpcCall,
  method: ServedMethod & { kind: 'server_stream' },
  request: unknown,
  context: Call,
): Promise<void> {
  let resume: () => void = () => undefined;
  call.onCancel(() => resume());
  for await (const response of method.handle(request, context)) {
    await new Promise<void>((resolve) => {
      resume = resolve;
      if (call.isOver) resolve();
      else call.send(response, resolve);
    });
    if (call.isOver) throw CLIENT_GONE;
  }
}

async function serveBidiStream(
  call: GrpcCall,
  method: ServedMethod & { kind: 'bidi_stream' },
  context: Call,
): Promise<void> {
  const stream = call.duplex();
  await method.handle(stream, context);
  await new Promise<void>((resolve) => stream.once('close', resolve).end(resolve));
}

/** Creates signals and reads credentials only when they are used, because most calls need neither. */
class RpcCall implements Call {
  private gone: AbortController | undefined;
  private ending: AbortSignal | undefined;

  constructor(
    private readonly call: GrpcCall,
    private readonly authenticator: Authenticator,
    private readonly stopping: AbortSignal,
  ) {}

  caller(): ReturnType<Call['caller']> {
    return this.authenticator.authenticate(new LazyCredentials(this.call));
  }

  /** Set by clientv3's `WithRequireLeader`. */
  get requiresLeader(): boolean {
    return this.call.field('hasleader') === 'true';
  }

  /**
   * Runs the handler when the caller's token is known to this member. That is immediately, unless another member has just issued
   * it.
   */
  onceTokenIsKnown(work: () => Promise<void>): Promise<void> {
    return this.authenticator.ready(new LazyCredentials(this.call))?.then(work) ?? work();
  }

  /** Aborts the handler and ends the call. */
  abandon(reason: Error, status: Status): void {
    this.gone?.abort(reason);
    this.call.fail(status);
  }

  get signal(): AbortSignal {
    if (this.ending !== undefined) return this.ending;
    const gone = (this.gone = new AbortController());
    this.call.onCancel(() => gone.abort(CLIENT_GONE));
    return (this.ending = AbortSignal.any([gone.signal, this.stopping]));
  }
}

const CLIENT_GONE = new StoreError('unavailable', 'the client has gone away');

class LazyCredentials implements Credentials {
  constructor(private readonly call: GrpcCall) {}

  get token(): string | undefined {
    return this.call.field('token') ?? this.call.field('authorization');
  }

  get commonName(): string | undefined {
    return this.call.commonName;
  }
}
