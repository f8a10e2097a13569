import http from 'node:http';
import { json } from 'node:stream/consumers';
import { type DockerVersion } from 'dockerode';

/** Asks an engine for its version without loading dockerode. Rejects with the system's error if nothing responds on the socket. */
export function engineVersion(socketPath: string): Promise<DockerVersion> {
  return new Promise((resolve, reject) => {
    const request = http.get({ socketPath, path: '/version', agent: false }, (response) => {
      if (response.statusCode === 200) {
        (json(response) as Promise<DockerVersion>).then(resolve, reject);
      } else {
        response.destroy();
        reject(new Error(`the engine returned with status ${response.statusCode} when asked for its version`));
      }
    });
    request.once('error', reject);
  });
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

function minorOf(version: string): number {
  return Number(version.split('.')[1]);
}
