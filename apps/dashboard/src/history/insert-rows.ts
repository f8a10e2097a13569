import { type DataSource } from 'typeorm';
import { storableJson } from '#postgres';
import { type Logger } from '#telemetry';

/**
 * Runs a statement whose first parameter is `rows` as JSON. A row that PostgreSQL refuses is logged and left out, so that it does not hold up the
 * others. Rejects if the database does not respond.
 */
export async function insertRows(
  source: DataSource,
  statement: string,
  rows: readonly object[],
  logger: Logger,
): Promise<void> {
  if (rows.length === 0) return;
  try {
    await source.query(statement, [storableJson(rows)]);
  } catch (error) {
    const { code = '' } = error as { readonly code?: string };
    // Class 22 is invalid data, 23 a violated constraint, 54 an exceeded limit.
    if (!/^(?:22|23|54)/.test(code)) throw error;
    if (rows.length === 1) return logger.error({ err: error }, 'PostgreSQL refuses a row of the history');
    const middle = Math.ceil(rows.length / 2);
    await insertRows(source, statement, rows.slice(0, middle), logger);
    await insertRows(source, statement, rows.slice(middle), logger);
  }
}
