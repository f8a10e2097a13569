import { type MigrationInterface, type QueryRunner } from 'typeorm';

/** Earlier gateways recorded the annotations of Secrets, into which tools such as kapp copy the values. */
export class HideSecretAnnotations1766530000000 implements MigrationInterface {
  async up(runner: QueryRunner): Promise<void> {
    await runner.query(`
      UPDATE changes SET changes = (
        SELECT jsonb_agg(
          CASE WHEN change->>'path' ~ '^metadata\\.annotations($|[.[])'
            THEN ${hidden('{before}', '{after}')}
            ELSE ${hidden('{before,metadata,annotations}', '{after,metadata,annotations}')}
          END ORDER BY position)
        FROM jsonb_array_elements(changes) WITH ORDINALITY AS element (change, position))
      WHERE resource = 'secrets' AND changes <> '[]'`);
  }

  /** The annotations are gone. */
  async down(): Promise<void> {}
}

/** SQL for `change` without the values at two paths, where it has them. */
function hidden(before: string, after: string): string {
  return `jsonb_set(jsonb_set(change, '${before}', '"(hidden)"', false), '${after}', '"(hidden)"', false)`;
}
