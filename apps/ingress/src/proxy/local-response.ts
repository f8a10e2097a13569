import { type Exchange, type Fields, fieldOf } from './exchange';

/** A response of the proxy itself. */
export interface LocalResponse {
  readonly status: number;
  readonly message?: string;
  readonly fields?: Fields;
}

/** Makes HTTP/2 clients repeat the request on a new connection. */
export const misdirected: LocalResponse = { status: 421, message: 'this host needs a connection of its own' };

export function sendLocalResponse(exchange: Exchange, { status, message, fields = [] }: LocalResponse): void {
  if (message === undefined) {
    exchange.respond(status, fields, 0);
    return exchange.end();
  }
  // gRPC's errors have the status 200, which would admit the request that is being authenticated.
  if (isGrpc(exchange) && exchange.request.isAuthRequest !== true) {
    exchange.respond(200, grpcError(status, message), 0);
    return exchange.end();
  }
  const body = Buffer.from(`${message}\n`);
  exchange.respond(status, ['content-type', 'text/plain; charset=utf-8', ...fields], body.length);
  exchange.write(body);
  exchange.end();
}

/** gRPC's codes for statuses of HTTP, as its clients map them (grpc/grpc, doc/http-grpc-status-mapping.md). */
const grpcCodes: Readonly<Record<number, number>> = {
  400: 13,
  401: 16,
  403: 7,
  404: 12,
  429: 14,
  502: 14,
  503: 14,
  504: 14,
};
const unknown = 2;

function isGrpc({ request }: Exchange): boolean {
  return /^application\/grpc($|[+; ])/.test(fieldOf(request.fields, 'content-type') ?? '');
}

/** The header fields of a response without messages, which has the status in place of the trailers. */
function grpcError(status: number, message: string): Fields {
  const code = grpcCodes[status] ?? unknown;
  const encoded = message.replace(/[^ -~]+|%/g, encodeURIComponent);
  return ['content-type', 'application/grpc', 'grpc-status', String(code), 'grpc-message', encoded];
}
