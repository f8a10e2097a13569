import { type MigrationInterface, type QueryRunner } from 'typeorm';

class CreateLogs1767000000000 implements MigrationInterface {
  async up(runner: QueryRunner): Promise<void> {
    await runner.query(`
      CREATE TABLE source (
        id serial PRIMARY KEY,
        node text NOT NULL,
        container_id text NOT NULL,
        namespace text NOT NULL,
        pod text NOT NULL,
        pod_uid text NOT NULL,
        container text NOT NULL,
        workload_kind text NOT NULL,
        workload_name text NOT NULL,
        labels jsonb NOT NULL,
        -- Up to where the log of the container is stored, as its node counts.
        position bigint NOT NULL,
        UNIQUE (node, container_id)
      );
      CREATE INDEX source_pod ON source (namespace, pod);

      -- Its only row has the number of the next line, and the partition for new blocks. Whoever stores lines locks it, so that numbers appear
      -- in their order.
      CREATE TABLE progress (next_line bigint NOT NULL, part bigint NOT NULL);
      INSERT INTO progress VALUES (1, 0);

      CREATE TABLE block (
        -- Number of the first line.
        first bigint NOT NULL,
        lines integer NOT NULL,
        part bigint NOT NULL,
        -- The earliest and the latest time of the lines, in microseconds since the epoch.
        start_time bigint NOT NULL,
        end_time bigint NOT NULL,
        sources integer[] NOT NULL,
        words tsvector NOT NULL,
        head bytea NOT NULL,
        content bytea NOT NULL
      ) PARTITION BY LIST (part);
      ALTER TABLE block ALTER head SET STORAGE EXTERNAL, ALTER content SET STORAGE EXTERNAL;
      CREATE INDEX block_first ON block (first);
      CREATE INDEX block_end ON block (end_time);
      CREATE INDEX block_words ON block USING gin (words, sources) WITH (gin_pending_list_limit = 16384);
    `);
  }

  async down(runner: QueryRunner): Promise<void> {
    await runner.query('DROP TABLE block, progress, source');
  }
}

class CreateForwarding1767000000001 implements MigrationInterface {
  async up(runner: QueryRunner): Promise<void> {
    await runner.query(`
      CREATE TABLE forwarding (
        -- Of the destination.
        name text PRIMARY KEY,
        -- Distinguishes the lines of this database from those of others.
        id uuid NOT NULL DEFAULT gen_random_uuid(),
        next_line bigint NOT NULL DEFAULT 1
      )`);
  }

  async down(runner: QueryRunner): Promise<void> {
    await runner.query('DROP TABLE forwarding');
  }
}

class AddLastLine1767000000002 implements MigrationInterface {
  async up(runner: QueryRunner): Promise<void> {
    // Number of the last line, so that containers without lines can be removed.
    await runner.query('ALTER TABLE source ADD last_line bigint NOT NULL DEFAULT 0');
    await runner.query('UPDATE source SET last_line = (SELECT next_line FROM progress)');
  }

  async down(runner: QueryRunner): Promise<void> {
    await runner.query('ALTER TABLE source DROP last_line');
  }
}

class AddNamespaceUid1767000000003 implements MigrationInterface {
  async up(runner: QueryRunner): Promise<void> {
    await runner.query('ALTER TABLE source ADD namespace_uid text');
  }

  async down(runner: QueryRunner): Promise<void> {
    await runner.query('ALTER TABLE source DROP namespace_uid');
  }
}

export const migrations = [
  CreateLogs1767000000000,
  CreateForwarding1767000000001,
  AddLastLine1767000000002,
  AddNamespaceUid1767000000003,
];
