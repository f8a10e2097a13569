import { type ClientBase } from 'pg';

type Query = (text: string, values?: unknown[]) => Promise<unknown>;

/**
 * Makes all statements of a new connection use a schema. The startup parameter `options` would be simpler, but PgBouncer refuses or drops it.
 */
export async function useSchema(client: ClientBase, schema: string): Promise<void> {
  const { rows } = await client.query<{ pid: number }>('SELECT pg_backend_pid() AS pid');
  // A connection pooler such as PgBouncer announces an invented process ID, which differs from the server's.
  const isDirect = rows[0]?.pid === (client as ClientBase & { readonly processID?: number }).processID;
  if (isDirect) await client.query(`SET search_path = ${schema}`);
  else Object.assign(client, { query: inTransactions(client.query.bind(client), `SET LOCAL search_path = ${schema}`) });
}

/** A pooler may give each transaction another session, so a setting only holds within one. Single statements get a transaction of their own. */
function inTransactions(query: Query, setting: string): Query {
  let isInTransaction = false;
  return async (text, values) => {
    if (/^(?:BEGIN|START TRANSACTION)\b/i.test(text)) {
      isInTransaction = true;
      await query(text);
      return query(setting);
    }
    if (isInTransaction) {
      isInTransaction = !/^(?:COMMIT|ROLLBACK)$/i.test(text);
      return query(text, values);
    }
    await query(`BEGIN; ${setting}`);
    try {
      return await query(text, values);
    } finally {
      // After a failed statement this rolls back.
      await query('COMMIT');
    }
  };
}
