import { type MigrationInterface, type QueryRunner } from 'typeorm';

const tables = ['events', 'changes', 'usage'];

export class AddNamespaceUid1766550000000 implements MigrationInterface {
  async up(runner: QueryRunner): Promise<void> {
    for (const table of tables) await runner.query(`ALTER TABLE ${table} ADD COLUMN namespace_uid text`);
  }

  async down(runner: QueryRunner): Promise<void> {
    for (const table of tables) await runner.query(`ALTER TABLE ${table} DROP COLUMN namespace_uid`);
  }
}
