import { type DockerVersion } from 'dockerode';
import { type HttpResponse, sendRequest } from '#http';
import { dialEngine, type EngineAddress } from './engine-address';

/** Sends a GET to an engine without loading dockerode. Rejects with the system's error if nothing responds on the socket. */
export function askEngine(address: EngineAddress, path: string): Promise<HttpResponse> {
  const options = { timeoutMs: 30_000, createConnection: () => dialEngine(address) };
  // The host in the URL is a placeholder, so it must not appear in messages.
  return sendRequest(`http://localhost${path}`, options).catch((error: Error) => {
    throw error.cause;
  });
}

export async function engineVersion(address: EngineAddress): Promise<DockerVersion> {
  const { status, text } = await askEngine(address, '/version');
  if (status !== 200) throw new Error(`the engine returned with status ${status} when asked for its version`);
  return JSON.parse(text) as DockerVersion;
}

/** The newest version of the Engine API whose responses this runtime is known to understand. */
const newestKnownApi = '1.48';

/** The version to name in requests. Without one the engine uses its newest, whose fields may have changed. */
export function negotiateApiVersion({
  ApiVersion,
  MinAPIVersion = '1.0',
}: Pick<DockerVersion, 'ApiVersion'> & Partial<DockerVersion>): string {
  // The known version, unless it is outside the engine's range.
  const [, middle = ApiVersion] = [MinAPIVersion, newestKnownApi, ApiVersion].sort((a, b) => minorOf(a) - minorOf(b));
  return middle;
}

export function engineName({ Components }: Partial<DockerVersion>): 'docker' | 'podman' {
  return Components?.some(({ Name }) => Name.startsWith('Podman')) === true ? 'podman' : 'docker';
}

function minorOf(version: string): number {
  return Number(version.split('.')[1]);
}
