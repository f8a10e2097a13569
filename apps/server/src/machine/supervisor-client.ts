import { existsSync } from 'node:fs';
import { type IncomingMessage } from 'node:http';
import { request, type RequestOptions } from 'node:https';
import { checkServerIdentity } from 'node:tls';
import { gatewayTls, readServerIdentity, type ServerDirectory, serverPorts } from '#cluster';
import { errorMessage, readAtMost, scaleTimeout, UserError } from '#machinery';
import { type Bytes, type Json, type OperationContract } from '#servers-api/operations';
import { findAddressProblem } from './own-address';

export const MAX_MESSAGE_BYTES = 8 << 20;
const TIMEOUT_MS = 10_000;

/** The supervisor did not respond. It may have carried out the request. */
export class NoResponseError extends UserError {}

/** The supervisor has no such route, for example because its version is older. */
export class UnknownRequestError extends UserError {}

export interface AskOptions {
  /** Longest time without data from the supervisor, before `scaleTimeout`. Default: 10 s. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
  /** The name of the worker at the address. Without it, a server is expected. */
  readonly worker?: string;
}

export type TlsOptions = Pick<RequestOptions, 'ca' | 'cert' | 'key' | 'rejectUnauthorized'>;

/**
 * Sends a request to the supervisor at `address`, which may be this server's, and resolves with the JSON response.
 * @throws UserError with the handler's message, or NoResponseError
 */
export async function askServer<Request, Response>(
  directory: ServerDirectory,
  address: string,
  operation: OperationContract<Request, Json<Response>>,
  body: NoInfer<Request>,
  options: AskOptions = {},
): Promise<Response> {
  const tls = administratorTls(directory);
  const response = await post(tls, address, operation, body, options).catch(async (cause: unknown) => {
    const self = existsSync(directory.serverFile) ? readServerIdentity(directory) : undefined;
    const problem = self?.address === address ? await findAddressProblem(self) : undefined;
    throw problem === undefined ? cause : new NoResponseError(problem, { cause });
  });
  return readResponse<Response>(response, address);
}

/** As `askServer`, for a handler that responds with bytes. The stream fails if the handler's does. */
export function streamFromServer<Request>(
  directory: ServerDirectory,
  address: string,
  operation: OperationContract<Request, Bytes>,
  body: NoInfer<Request>,
  options: AskOptions = {},
): Promise<IncomingMessage> {
  return post(administratorTls(directory), address, operation, body, options);
}

export function administratorTls(directory: ServerDirectory): TlsOptions {
  const { caPem: ca, certificatePem: cert, keyPem: key } = gatewayTls(directory, 'kubelet-client');
  return { ca, cert, key };
}

/** As `askServer`, with other credentials. */
export async function askWithTls<Request, Response>(
  tls: TlsOptions,
  address: string,
  operation: OperationContract<Request, Json<Response>>,
  body: NoInfer<Request>,
  options: AskOptions = {},
): Promise<Response> {
  return readResponse<Response>(await post(tls, address, operation, body, options), address);
}

/** As `streamFromServer`, with other credentials. */
export function streamWithTls<Request>(
  tls: TlsOptions,
  address: string,
  operation: OperationContract<Request, Bytes>,
  body: NoInfer<Request>,
  options: AskOptions,
): Promise<IncomingMessage> {
  return post(tls, address, operation, body, options);
}

async function post(
  tls: TlsOptions,
  host: string,
  { path }: OperationContract,
  body: unknown,
  { timeoutMs = TIMEOUT_MS, signal, worker }: AskOptions,
): Promise<IncomingMessage> {
  const timeout = scaleTimeout(timeoutMs);
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const target = { host, port: serverPorts.supervisor, path: `/${path}`, method: 'POST', agent: false };
    const sent = request({ ...target, ...tls, checkServerIdentity: checkPeer(worker), timeout, signal });
    sent.once('timeout', () => sent.destroy(new Error(`timed out after ${timeout / 1000} s`)));
    sent.once('response', resolve).on('error', (error) => reject(noResponse(host, error)));
    sent.end(JSON.stringify(body));
  });
  if (response.statusCode === 200) return response;
  const { message } = await readResponse<{ message: string }>(response, host);
  throw response.statusCode === 404 ? new UnknownRequestError(message) : new UserError(message);
}

/** Nodes have serving certificates of the same CA, for addresses that they report themselves. */
function checkPeer(worker: string | undefined): typeof checkServerIdentity {
  const expected = worker === undefined ? 'kube-apiserver' : `system:node:${worker}`;
  return (host, certificate) =>
    certificate.subject.CN === expected
      ? checkServerIdentity(host, certificate)
      : new Error(`its certificate belongs to ${String(certificate.subject.CN)}, which is not ${worker ?? 'a server'}`);
}

async function readResponse<T>(response: IncomingMessage, host: string): Promise<T> {
  try {
    return (await readJson(response)) as T;
  } catch (error) {
    response.destroy();
    throw noResponse(host, error);
  }
}

export async function readJson(message: IncomingMessage, maxBytes = MAX_MESSAGE_BYTES): Promise<unknown> {
  const bytes = await readAtMost(message, maxBytes, () => new UserError(`it has more than ${maxBytes} bytes`));
  return JSON.parse(bytes.toString());
}

function noResponse(host: string, cause: unknown): NoResponseError {
  return new NoResponseError(`${host}:${serverPorts.supervisor} does not respond: ${errorMessage(cause)}`, { cause });
}
