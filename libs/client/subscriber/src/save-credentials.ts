import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { type BusCredentials } from '#bus';
import { type ClusterAccess, type ObjectClient } from '#client';
import { writeFileAtomically } from '#host';
import { errorMessage, formatTime, UserError } from '#machinery';
import { type GrantRequest, requestGrant } from './grants';

/** What a NATS client needs to subscribe. */
export interface SavedCredentials {
  /** For clients that begin with TLS, and ask for the ALPN protocol `nats`. */
  readonly url: string;
  readonly webSocketUrl: string;
  readonly credsFile: string;
  /** Absent if the system's CAs verify the server. */
  readonly caFile?: string;
  readonly subjects: readonly string[];
  readonly expiresAt: string;
}

/** Gets credentials, and writes them in one step, so that a client which reads the file for each connection can be given new ones. */
export async function saveCredentials(
  access: ClusterAccess,
  client: ObjectClient,
  directory: string,
  request: GrantRequest,
): Promise<SavedCredentials> {
  const grant = await requestGrant(client, request);
  const { hostname, port } = new URL(access.server);
  const address = `${hostname}:${port || 443}`;
  const credsFile = join(directory, 'bus.creds');
  const caFile = join(directory, 'bus-ca.crt');
  try {
    await mkdir(directory, { recursive: true });
    await writeFileAtomically(credsFile, formatCredsFile(grant));
    if (access.ca !== undefined) await writeFileAtomically(caFile, access.ca);
  } catch (error) {
    throw new UserError(`cannot write the credentials into the directory ${directory}: ${errorMessage(error)}`, {
      cause: error,
    });
  }
  return {
    url: `tls://${address}`,
    webSocketUrl: `wss://${address}`,
    credsFile,
    ...(access.ca !== undefined && { caFile }),
    subjects: grant.subjects,
    expiresAt: formatTime(grant.expiresAt),
  };
}

/** The format in which NATS clients read credentials. */
function formatCredsFile({ token, seed }: BusCredentials): string {
  const block = (name: string, text: string): string => `-----BEGIN ${name}-----\n${text}\n------END ${name}------\n`;
  return `${block('NATS USER JWT', token)}\n${block('USER NKEY SEED', seed)}`;
}
