import { type DataSource, type EntityManager } from 'typeorm';
import { type LogSource } from '#bus/log-batches';
import { storableJson } from '#postgres';
import { parseCriLines } from '../lines/cri-lines';
import { type SourceLine, toBlocks } from '../storage/block';
import { insertBlocks } from '../storage/insert-blocks';

/** A part of a container's log, from the node that sent it. */
export interface ReceivedBatch {
  readonly node: string;
  readonly source: LogSource;
  /** Of the pod's Namespace, if it is known. */
  readonly namespaceUid?: string;
  readonly from: number;
  /** In CRI's format. */
  readonly entries: Buffer;
}

interface SourceRow {
  readonly id: number;
  readonly node: string;
  readonly container_id: string;
  readonly namespace_uid: string | null;
  position: number;
}

/** Another replica has just stored the first lines of the same container. */
class Collision extends Error {}

/** Stores batches and the positions that they lead to in one transaction, so that a repeated batch is not stored again. */
export class LogWriter {
  constructor(private readonly database: DataSource) {}

  /** @returns the positions up to which the logs are stored, in the order of the batches */
  async write(batches: readonly ReceivedBatch[]): Promise<number[]> {
    for (;;) {
      try {
        return await this.database.transaction((manager) => this.store(manager, batches));
      } catch (error) {
        if (!(error instanceof Collision)) throw error;
      }
    }
  }

  private async store(manager: EntityManager, batches: readonly ReceivedBatch[]): Promise<number[]> {
    const rows = await this.lockSources(manager, batches);
    const lines: SourceLine[] = [];
    const positions: number[] = [];
    const advanced = new Set<SourceRow>();
    for (const { node, source, from, entries } of batches) {
      const row = rows.get(keyOf(node, source.id))!;
      if (from >= row.position && entries.length > 0) {
        for (const line of parseCriLines(entries)) lines.push({ ...line, source: row.id });
        row.position = from + entries.length;
        advanced.add(row);
      }
      positions.push(row.position);
    }
    if (advanced.size > 0) {
      const lastLine = await this.storeLines(manager, lines);
      await manager.query(
        `UPDATE source SET position = new.position, last_line = $3
         FROM unnest($1::integer[], $2::bigint[]) AS new (id, position) WHERE source.id = new.id`,
        [[...advanced].map(({ id }) => id), [...advanced].map(({ position }) => position), lastLine],
      );
    }
    return positions;
  }

  /** @returns the number of the last line */
  private async storeLines(manager: EntityManager, lines: readonly SourceLine[]): Promise<number> {
    const blocks = await toBlocks([...lines].sort((a, b) => a.time - b.time));
    // Locks the row until the end of the transaction.
    const [[progress]] = await manager.query<[[{ first: string; part: string }]]>(
      'UPDATE progress SET next_line = next_line + $1 RETURNING next_line - $1 AS first, part',
      [lines.length],
    );
    const first = Number(progress.first);
    await insertBlocks(manager, blocks, first, Number(progress.part));
    return first + lines.length - 1;
  }

  /** The rows of the containers by `keyOf`. Creates those that are missing. */
  private async lockSources(
    manager: EntityManager,
    batches: readonly ReceivedBatch[],
  ): Promise<ReadonlyMap<string, SourceRow>> {
    const wanted = new Map(batches.map((one) => [keyOf(one.node, one.source.id), one]));
    const nodes = [...wanted.values()].map(({ node }) => node);
    const ids = [...wanted.values()].map(({ source }) => source.id);
    const rows: SourceRow[] = await manager.query(
      `SELECT id, node, container_id, namespace_uid, position FROM source
       WHERE (node, container_id) IN (SELECT * FROM unnest($1::text[], $2::text[])) ORDER BY id FOR UPDATE`,
      [nodes, ids],
    );
    const found = new Map(rows.map((row) => [keyOf(row.node, row.container_id), row]));
    for (const [key, batch] of wanted) {
      const row = found.get(key);
      if (row === undefined) found.set(key, await create(manager, batch));
      // An earlier version has stored the first lines of this container.
      else if (row.namespace_uid === null && batch.namespaceUid !== undefined)
        await manager.query('UPDATE source SET namespace_uid = $2 WHERE id = $1', [row.id, batch.namespaceUid]);
    }
    for (const row of found.values()) row.position = Number(row.position);
    return found;
  }
}

function keyOf(node: string, containerId: string): string {
  return `${node} ${containerId}`;
}

async function create(manager: EntityManager, { node, source, namespaceUid, from }: ReceivedBatch): Promise<SourceRow> {
  const { id, namespace, pod, podUid, container, workload, labels } = source;
  const [row]: SourceRow[] = await manager.query(
    `INSERT INTO source
       (node, container_id, namespace, pod, pod_uid, container, workload_kind, workload_name, labels, position, namespace_uid)
     VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11) ON CONFLICT DO NOTHING
     RETURNING id, node, container_id, namespace_uid, position`,
    [
      node,
      id,
      namespace,
      pod,
      podUid,
      container,
      workload.kind,
      workload.name,
      storableJson(labels),
      from,
      namespaceUid ?? null,
    ],
  );
  if (row === undefined) throw new Collision();
  return row;
}
