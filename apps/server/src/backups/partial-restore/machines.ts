import { mkdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { resources } from '#api';
import { type ObjectClient } from '#client';
import { readKnownServers, volumeFolders } from '#cluster';
import { ignoreMissing, removeDirectory, writeFileAtomically } from '#host';
import { errorMessage, getOrCreate, ignoring, UserError } from '#machinery';
import { type DiskReport, operations } from '#servers-api/operations';
import { volumeRecord } from '#snapshot';
import { localPath } from '#volumes';
import { heldFolder } from '../restored-volumes';
import { SILENCE_MS } from '../worker-source';
import { type LocalServer } from '../../machine/local-server';
import { askServer } from '../../machine/supervisor-client';

/** A server or worker that responds, and can receive volumes. */
export interface Machine extends DiskReport {
  readonly name: string;
  readonly address: string;
  /** Its name again, unless it is a server. */
  readonly worker: string | undefined;
  /** The folder of its volumes. */
  readonly folder: string;
}

/** Brings restored volumes from this server to their machines. */
export class RestoreMachines {
  private readonly found = new Map<string, Promise<Machine>>();

  constructor(
    private readonly server: LocalServer,
    private readonly client: ObjectClient,
    private readonly signal: AbortSignal,
  ) {}

  /** @throws UserError if it is not in the cluster, or does not respond */
  find(name: string): Promise<Machine> {
    return getOrCreate(this.found, name, async () => {
      const { directory, self } = this.server;
      const node = await ignoring(this.client.get(resources.nodes, { namespace: '', name }), 'NotFound');
      const folder = node?.metadata?.annotations?.[localPath.directory];
      const address = node?.status?.addresses?.find(({ type }) => type === 'InternalIP')?.address;
      if (folder === undefined || address === undefined)
        throw new UserError(`the machine ${name} is not in the cluster; --to-node chooses another`);
      const worker = readKnownServers(directory, self).some((server) => server.name === name) ? undefined : name;
      const disk = await askServer(
        directory,
        address,
        operations.restore.volumes,
        {},
        { worker, signal: this.signal, timeoutMs: 30_000 },
      ).catch((cause: unknown) => {
        const needs = `It must have no other transfer running, and run this version${worker === undefined ? '' : ' with --backups'}; --to-node chooses another machine`;
        throw new UserError(`${name} cannot receive volumes: ${errorMessage(cause)}. ${needs}`, { cause });
      });
      return { name, address, worker, folder, ...disk };
    });
  }

  /** The names of the servers, this one first. */
  listServers(): string[] {
    return readKnownServers(this.server.directory, this.server.self).map(({ name }) => name);
  }

  /** Moves the directory `source` to the machine, as the data of a volume. The machine refuses if that volume has files. */
  async deliver(
    { name, address, worker }: Machine,
    volume: { name: string; path: string },
    source: string,
  ): Promise<void> {
    const { directory, self } = this.server;
    const held = join(heldFolder(directory), name);
    const [data, record] = [join(held, 'local-volumes', volume.name), join(held, 'volume-records', volume.name)];
    for (const folder of volumeFolders) await mkdir(join(held, folder), { recursive: true, mode: 0o700 });
    await writeFileAtomically(record, volumeRecord(volume));
    // The machine must never find a copy that is half deleted.
    const discard = async (): Promise<void> => {
      await rename(data, `${source}.old`).catch(ignoreMissing);
      await removeDirectory(`${source}.old`);
    };
    await discard();
    await rename(source, data);
    const options = { worker, signal: this.signal, timeoutMs: SILENCE_MS };
    await askServer(directory, address, operations.restore.receive, { holder: self.address }, options);
  }
}
