import { once } from 'node:events';
import { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { text } from 'node:stream/consumers';
import { createInterface } from 'node:readline';
import { type readCredentials } from './administrator';
import { UserError } from '../user-error';

/** An event of a watch. */
export interface WatchEvent {
  readonly type: string;
  readonly object: unknown;
}

/** Yields the events of a watch until the server ends it. @throws UserError if the server refuses it */
export async function* watchEvents(
  { server, caPem, credentials }: Awaited<ReturnType<typeof readCredentials>>,
  path: string,
): AsyncGenerator<WatchEvent> {
  const isToken = 'token' in credentials;
  const request = https.get(`${server}${path}`, {
    ca: caPem,
    headers: isToken ? { authorization: `Bearer ${credentials.token}` } : {},
    ...(isToken ? {} : { cert: credentials.certificatePem, key: credentials.keyPem }),
  });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  if (response.statusCode !== 200) throw new UserError(messageOf(await text(response)));
  for await (const line of createInterface({ input: response, crlfDelay: Infinity })) {
    if (line !== '') yield JSON.parse(line) as WatchEvent;
  }
}

function messageOf(body: string): string {
  try {
    return (JSON.parse(body) as { message?: string }).message ?? body;
  } catch {
    return body.trim();
  }
}
