import { resources } from '#api';
import { type ObjectClient } from '#client';
import { RegistryServer, RegistryStorage } from '#images/server';
import { errorMessage, ignoring, UserError } from '#machinery';
import { type ComponentContext } from '#process';
import { type Relay } from '#runtime';
import { formatYaml } from '#yaml-printer';

const loopback = '127.0.0.1';
/** Where tools look for the registry of a cluster (KEP-1755). */
const announcement = { namespace: 'kube-public', name: 'local-registry-hosting' };
const managedBy = 'app.kubernetes.io/managed-by';

export interface LocalRegistry {
  /** Its name in image references. */
  readonly host: string;
  readonly notes: readonly string[];
}

export interface LocalRegistryOptions {
  readonly directory: string;
  /** 0: any free port. */
  readonly port: number;
  readonly sizeMiB: number;
  readonly relay: Relay | undefined;
  readonly client: ObjectClient;
}

/**
 * Starts the registry of `nestor up --registry`, which stops with the cluster, and announces it.
 * @throws UserError if its port is taken, or its data is damaged
 */
export async function startLocalRegistry(
  options: LocalRegistryOptions,
  context: ComponentContext,
): Promise<LocalRegistry> {
  const { directory, relay, client } = options;
  const adviceWhenFull = 'delete images, or raise registrySize in cluster.yaml';
  const maxBytes = options.sizeMiB * 2 ** 20;
  const storage = await RegistryStorage.open({ directory, maxBytes, adviceWhenFull, clock: context.clock }).catch(
    (error: NodeJS.ErrnoException) => {
      if (error.code !== undefined) throw error;
      throw new UserError(`${error.message}; delete ${directory} to start with an empty registry`);
    },
  );
  const server = new RegistryServer(storage, context.logger);
  context.add({ name: 'registry', stop: () => server.stop() });
  const listen = async (port: number): Promise<number> => {
    if (relay === undefined) return server.listen(port);
    const opened = await relay.open('tcp', { ip: loopback, port }, { ip: loopback, port: 0 });
    context.add({ name: 'registry port', stop: () => Promise.resolve(opened.close()) });
    // An engine with a network of its own pulls from its own loopback address.
    const onEngine = await relay.openOnEngine?.(opened.port);
    context.add({ name: 'registry port of the engine', stop: () => Promise.resolve(onEngine?.close()) });
    return server.listen(opened.port);
  };
  const port = await listen(options.port).catch((error: NodeJS.ErrnoException) => {
    const reason = error.code === 'EADDRINUSE' ? 'it is in use by another program' : errorMessage(error);
    throw new UserError(
      `the registry cannot listen on port ${options.port}: ${reason}; choose one with --registry-port`,
    );
  });
  const host = `localhost:${port}`;
  const configMap = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { ...announcement, labels: { [managedBy]: 'nestor' } },
    data: { 'localRegistryHosting.v1': formatYaml({ host }) },
  };
  const notes: string[] = [];
  // A webhook of the user may refuse it, which must not keep the cluster from starting.
  await client
    .patch(resources.configMaps, announcement, 'apply', configMap, { fieldManager: 'nestor', force: true })
    .catch((error: unknown) =>
      notes.push(
        `tools do not find the registry: cannot write the ConfigMap ${announcement.name}: ${errorMessage(error)}`,
      ),
    );
  return { host, notes };
}

/** Removes the announcement of a registry that no longer runs. Leaves one that somebody else has made. */
export async function withdrawLocalRegistry(client: ObjectClient): Promise<void> {
  const found = await ignoring(client.get(resources.configMaps, announcement), 'NotFound');
  if (found?.metadata?.labels?.[managedBy] === 'nestor') await client.delete(resources.configMaps, announcement);
}
