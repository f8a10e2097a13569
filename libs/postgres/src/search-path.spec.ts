import { type ClientBase } from 'pg';
import { useSchema } from './search-path';

/** @returns the statements that the server gets after the first one, which asks for its process ID */
async function sent(processID: number, statements: readonly string[]): Promise<readonly string[]> {
  const received: string[] = [];
  const query = (text: string) => {
    received.push(text);
    return text === 'BAD' ? Promise.reject(new Error('syntax error')) : Promise.resolve({ rows: [{ pid: 1 }] });
  };
  const client = { processID, query };
  await useSchema(client as unknown as ClientBase, 'logs');
  for (const text of statements) await client.query(text).catch(() => received.push('(rejected)'));
  return received.slice(1);
}

it('sets the schema once on a direct connection', async () => {
  expect(await sent(1, ['A'])).toEqual(['SET search_path = logs', 'A']);
});

it('sets the schema in each transaction behind a pooler', async () => {
  const setting = 'SET LOCAL search_path = logs';
  expect(await sent(2, ['START TRANSACTION', 'ROLLBACK TO SAVEPOINT a', 'A', 'COMMIT', 'BAD'])).toEqual([
    ...['START TRANSACTION', setting, 'ROLLBACK TO SAVEPOINT a', 'A', 'COMMIT'],
    ...[`BEGIN; ${setting}`, 'BAD', 'COMMIT', '(rejected)'],
  ]);
});
