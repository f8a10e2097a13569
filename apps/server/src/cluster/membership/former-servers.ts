import { Injectable, type OnApplicationBootstrap } from '@nestjs/common';
import { type Node, resources } from '#api';
import { type ObjectClient } from '#client';
import { asAdministrator, type Recovery } from '#cluster';
import {
  type DeepReadonly,
  findCondition,
  formatTime,
  ignoring,
  objectKey,
  systemClock,
  unlessAborted,
} from '#machinery';
import { volumePools } from '#volumes/replicated';
import { Lifetime } from '../../machine/lifetime';
import { LocalServer } from '../../machine/local-server';
import { ServerList } from '../../machine/server-list';

const RETRY_MS = 250;
const MAX_RETRY_MS = 30_000;

/** Corrects the records of machines that are no longer servers: at the start, and whenever the list of servers changes. */
@Injectable()
export class FormerServers implements OnApplicationBootstrap {
  constructor(
    private readonly local: LocalServer,
    private readonly servers: ServerList,
    private readonly lifetime: Lifetime,
  ) {}

  onApplicationBootstrap(): void {
    const { self, config } = this.local;
    if (self.recoveries?.at(-1) === undefined && config.options.replicatedVolumes === undefined) return;
    this.servers.onChange(() => this.correct());
    void this.servers.voting.then(() => this.correct());
  }

  /** Retries until it has succeeded once. */
  private correct(): void {
    const { directory, self } = this.local;
    let attempts = 0;
    const run = async (): Promise<'done'> => {
      attempts++;
      const names = this.servers.current().map(({ name }) => name);
      await unlessAborted(this.lifetime.signal, () =>
        asAdministrator({ dataDir: directory.root }, (client) =>
          correctRecords(client, names, self.recoveries?.at(-1)),
        ),
      );
      return 'done';
    };
    this.lifetime.repeat({ name: 'former-servers', pauseMs: () => Math.min(attempts * RETRY_MS, MAX_RETRY_MS), run });
  }
}

async function correctRecords(client: ObjectClient, servers: readonly string[], recovery?: Recovery): Promise<void> {
  const pools = await ignoring(client.list(volumePools), 'NotFound');
  const { items: nodes } = await client.list(resources.nodes);
  const findNode = (name?: string) => nodes.find(({ metadata }) => metadata?.name === name);
  for (const { name } of recovery?.dropped ?? []) {
    const node = findNode(name);
    if (node !== undefined && !servers.includes(name)) await markSilent(client, node, recovery!);
  }
  for (const pool of pools?.items ?? []) {
    const { name = '', uid } = pool.metadata ?? {};
    if (servers.includes(name)) continue;
    const owner = findNode(name)?.metadata;
    // While the Node exists, its machine may rejoin with the pool. The garbage collector deletes the pool with the Node.
    const patch = { metadata: { ownerReferences: [{ apiVersion: 'v1', kind: 'Node', name, uid: owner?.uid }] } };
    if (owner !== undefined) await ignoring(client.patch(volumePools, objectKey(pool), 'merge', patch), 'NotFound');
    else
      await ignoring(client.delete(volumePools, objectKey(pool), { preconditions: { uid } }), 'NotFound', 'Conflict');
  }
}

/**
 * Takes `Ready` from a Node that has not reported since its store was recovered or restored. The node controller would first wait for
 * its whole grace period.
 */
export async function markSilent(client: ObjectClient, node: DeepReadonly<Node>, { time }: Recovery): Promise<void> {
  const ready = findCondition(node.status, 'Ready');
  if (ready?.status !== 'True' || (ready.lastHeartbeatTime ?? '') > time) return;
  const condition = {
    type: 'Ready',
    status: 'Unknown',
    reason: 'NodeStatusUnknown',
    message: `it has not reported since the cluster was recovered or restored at ${time}`,
    lastTransitionTime: formatTime(systemClock.now()),
  };
  const patch = { metadata: { uid: node.metadata?.uid }, status: { conditions: [condition] } };
  await ignoring(
    client.patch(resources.nodes, objectKey(node), 'strategic', patch, { subresource: 'status' }),
    'NotFound',
  );
}
