import { Client, credentials, type MethodDefinition, type ServiceError, status } from '@grpc/grpc-js';

export async function withClient<T>(endpoint: string, work: (client: Client) => Promise<T>): Promise<T> {
  // Without a limit in the client, so that the server has to reject large messages.
  const client = new Client(endpoint, credentials.createInsecure(), { 'grpc.max_send_message_length': -1 });
  try {
    return await work(client);
  } finally {
    client.close();
  }
}

/** @returns the response without server-specific fields, or the code and message of the error */
export function ask<Request, Response>(
  client: Client,
  method: MethodDefinition<Request, Response>,
  request: Request,
): Promise<unknown> {
  return new Promise((resolve) => {
    const { path, requestSerialize, responseDeserialize } = method;
    const settle = (error: ServiceError | null, response?: Response): void =>
      resolve(error === null ? plain(response) : `${status[error.code]}: ${error.details}`);
    client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, settle);
  });
}

/** Makes a response comparable: headers keep only the revision, bytes become text, and numbers strings. */
export function plain(message: unknown): unknown {
  const text = JSON.stringify(message, (key, value: unknown) => {
    if (key === 'header') return { revision: String((value as { revision?: bigint } | undefined)?.revision ?? '') };
    if (typeof value === 'bigint') return String(value);
    const bytes = value as { type?: string; data?: number[] } | null;
    if (bytes?.type === 'Buffer' && bytes.data !== undefined) return Buffer.from(bytes.data).toString('latin1');
    return value;
  });
  return JSON.parse(text);
}

export const bytes = (text: string): Buffer => Buffer.from(text, 'latin1');
