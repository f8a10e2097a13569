import { readFile } from 'node:fs/promises';
import { type ClosableObjectClient, createHttpClient } from '#client';
import { hasReason, systemClock } from '#machinery';
import { readKubeconfig } from '#pki';
import { dataDirectory } from '../data-directory/data-directory';
import { UserError } from '../user-error';

/** Selects the cluster: that of `kubeconfig`, or by default the one in the data directory. */
export interface AdministratorOptions {
  readonly dataDir: string;
  readonly kubeconfig?: string;
}

/** The server and the credentials of a kubeconfig. */
export async function readCredentials({
  dataDir,
  kubeconfig = dataDirectory(dataDir).kubeconfig,
}: AdministratorOptions): Promise<ReturnType<typeof readKubeconfig>> {
  const text = await readFile(kubeconfig, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') throw new UserError(`there is no kubeconfig at ${kubeconfig}`);
    throw error;
  });
  return readKubeconfig(text);
}

/** Calls `use` with an API client that has administrator rights, and closes the client afterwards. */
export async function asAdministrator<T>(
  options: AdministratorOptions,
  use: (client: ClosableObjectClient) => Promise<T>,
): Promise<T> {
  return withCluster(await readCredentials(options), use);
}

/** Calls `use` with an API client for the cluster, and closes the client afterwards. */
export async function withCluster<T>(
  { server, caPem, credentials }: ReturnType<typeof readKubeconfig>,
  use: (client: ClosableObjectClient) => Promise<T>,
): Promise<T> {
  const client = createHttpClient({
    server,
    ca: caPem,
    clock: systemClock,
    random: Math.random,
    userAgent: 'nestor/v1.36.2',
    connections: 1,
    ...('token' in credentials ? credentials : { cert: credentials.certificatePem, key: credentials.keyPem }),
  });
  try {
    return await use(client);
  } catch (error) {
    if (hasReason(error, 'ServiceUnavailable')) throw new UserError(`the cluster at ${server} does not respond`);
    throw error;
  } finally {
    await client.close();
  }
}
