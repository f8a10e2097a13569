import { type MigrationInterface, type QueryRunner } from 'typeorm';

export class AddStorage1766540000000 implements MigrationInterface {
  async up(runner: QueryRunner): Promise<void> {
    await runner.query('ALTER TABLE usage ADD COLUMN storage float8');
  }

  async down(runner: QueryRunner): Promise<void> {
    await runner.query('ALTER TABLE usage DROP COLUMN storage');
  }
}
