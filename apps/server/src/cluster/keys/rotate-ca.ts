import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { resources } from '#api';
import { type ObjectClient } from '#client';
import {
  asAdministrator,
  readKnownServers,
  readServerIdentity,
  type ServerAddress,
  type ServerDirectory,
  serverDirectory,
} from '#cluster';
import { errorMessage, ignoring, pollUntil, systemClock, UserError } from '#machinery';
import {
  beginRotation,
  bundleDigest,
  bundleOf,
  caAnnotations,
  type CaRotation,
  frontProxyCa,
  readRotation,
  type RotationPhase,
} from '#pki';
import { operations, type RotationState } from '#servers-api/operations';
import { type Dialog } from '#terminal';
import { askServer } from '../../machine/supervisor-client';
import { caNames } from './deployment-pki';
import { rotate, type RotatedCluster } from './rotation';

const POLL_MS = 1_000;
/** A server restarts up to five processes, and gives each two minutes. */
const ADVANCE_MS = 15 * 60_000;

/** Replaces the CAs of the cluster, or resumes doing so, and stops after the phase `until`. */
export async function rotateCa(
  { say }: Dialog,
  dataDir: string,
  until: RotationPhase,
  timeoutMs: number,
): Promise<CaRotation> {
  const directory = serverDirectory(dataDir);
  readServerIdentity(directory);
  return rotate(new RotatedServers(directory, timeoutMs, say), until).catch(async (cause: unknown) => {
    const { phase: own } = (await readRotation(directory.authority)) ?? {};
    const trust = own === 'drop' ? '' : 'The old CA is still trusted. ';
    throw new UserError(`${errorMessage(cause)}.\n${trust}Run nestor pki rotate-ca again to resume.`, { cause });
  });
}

/** Reaches the servers through their supervisors, and the node agents through annotations of their Nodes. */
class RotatedServers implements RotatedCluster {
  constructor(
    private readonly directory: ServerDirectory,
    private readonly timeoutMs: number,
    private readonly report: (line: string) => void,
  ) {}

  states(): Promise<Map<string, RotationState | null>> {
    return this.retry(async () => new Map(await Promise.all(this.servers().map((server) => this.stateOf(server)))));
  }

  async begin(generation: number): Promise<CaRotation> {
    const read = (file: string): Promise<string> => readFile(join(this.directory.authority, file), 'utf8');
    const current = caNames.map(
      async (name) => [name, { certificatePem: await read(`${name}.crt`), keyPem: await read(`${name}.key`) }] as const,
    );
    return beginRotation(Object.fromEntries(await Promise.all(current)), generation, systemClock.now());
  }

  async advance(server: string, rotation: CaRotation): Promise<void> {
    const { address } = this.servers().find(({ name }) => name === server) ?? {};
    // It has left the cluster.
    if (address === undefined) return;
    if (rotation.phase !== 'done') this.report(`${rotation.phase}: server ${server}`);
    await askServer(this.directory, address, operations.keys.advance, rotation, { timeoutMs: ADVANCE_MS }).catch(
      (error) => {
        throw new UserError(`the server ${server} has not followed: ${errorMessage(error)}`, { cause: error });
      },
    );
  }

  moveNodes(rotation: CaRotation): Promise<void> {
    this.report(`${rotation.phase}: nodes`);
    const bundle = bundleOf(rotation, 'ca')!;
    return this.withApi(async (client) => {
      const behind: string[] = [];
      for (const { metadata } of (await client.list(resources.nodes, {})).items) {
        const { name = '', annotations = {} } = metadata ?? {};
        if (annotations[caAnnotations.wanted] !== bundle)
          await annotate(client, name, { [caAnnotations.wanted]: bundle });
        if (annotations[caAnnotations.followed] !== bundleDigest(bundle)) behind.push(name);
      }
      if (behind.length === 0) return;
      throw new UserError(
        `these nodes have not followed the phase ${rotation.phase}: ${behind.join(', ')}. ` +
          'Start or upgrade their agents, or remove those that are gone with kubectl delete node',
      );
    });
  }

  cleanUp(rotation: CaRotation): Promise<void> {
    return this.withApi(async (client) => {
      // Gateways only add to these bundles.
      const key = { namespace: 'kube-system', name: 'extension-apiserver-authentication' };
      const data = {
        'client-ca-file': bundleOf(rotation, 'ca'),
        'requestheader-client-ca-file': bundleOf(rotation, frontProxyCa),
      };
      await client.patch(resources.configMaps, key, 'merge', { data });
      for (const { metadata } of (await client.list(resources.nodes, {})).items)
        await annotate(client, metadata?.name ?? '', { [caAnnotations.wanted]: null, [caAnnotations.followed]: null });
    });
  }

  private servers(): ServerAddress[] {
    return readKnownServers(this.directory, readServerIdentity(this.directory));
  }

  private async stateOf({ name, address }: ServerAddress): Promise<readonly [string, RotationState | null]> {
    try {
      const { processes } = await askServer(this.directory, address, operations.supervisor.status, {});
      const down = processes.find(({ problem }) => problem !== undefined);
      if (down !== undefined) throw new UserError(`${down.name}: ${down.problem}`);
      return [name, await askServer(this.directory, address, operations.keys.rotation, {})];
    } catch (cause) {
      const advice = 'Start it, or remove it with nestor server remove';
      throw new UserError(`the server ${name} is not ready: ${errorMessage(cause)}. ${advice}`, { cause });
    }
  }

  /** Each attempt reads the kubeconfig again, which changes with the phase. */
  private withApi(use: (client: ObjectClient) => Promise<void>): Promise<void> {
    return this.retry(() => asAdministrator({ dataDir: this.directory.root }, use));
  }

  private async retry<T>(attempt: () => Promise<T>): Promise<T> {
    let failure: unknown;
    const success = await pollUntil(systemClock, { timeoutMs: this.timeoutMs, intervalMs: POLL_MS }, async () => {
      try {
        return { value: await attempt() };
      } catch (error) {
        failure = error;
        return undefined;
      }
    });
    if (success === undefined) throw failure;
    return success.value;
  }
}

async function annotate(client: ObjectClient, name: string, annotations: Record<string, string | null>): Promise<void> {
  const patch = { metadata: { annotations } };
  await ignoring(client.patch(resources.nodes, { namespace: '', name }, 'merge', patch), 'NotFound');
}
