import { findStore, operateEach, type StoreConnectionOptions } from '#cluster';
import { formatBytes, UserError } from '#machinery';
import { type MemberStatus, StoreError, type StoreOperator } from '#store';
import { alignColumns, type OutputOptions, printJson } from '#terminal';
import { idOf } from './store-member';

const HEAD = [
  ...['ENDPOINT', 'ID', 'VERSION', 'SIZE', 'LEADER', 'LEARNER'],
  ...['TERM', 'INDEX', 'APPLIED', 'REVISION', 'ERRORS'],
];

/** Prints the status of each endpoint. Fails if one does not respond or reports errors. */
export async function storeStatus(options: StoreConnectionOptions & OutputOptions): Promise<void> {
  await operateEach(await findStore(options), async (operators) => {
    const responses = await Promise.all(
      operators.map(async (operator) => ({ operator, response: await ask(operator) })),
    );
    if (options.output === 'json') {
      printJson(
        responses.map(({ operator: { endpoint }, response }) => ({
          endpoint,
          ...(response instanceof StoreError ? { errors: [response.message] } : response),
        })),
      );
    } else {
      console.log(
        alignColumns([HEAD, ...responses.map(({ operator, response }) => rowOf(operator.endpoint, response))]),
      );
    }
    const bad = responses.filter(({ response }) => response instanceof StoreError || response.errors.length > 0);
    if (bad.length > 0) throw new UserError(`${bad.length} of ${responses.length} members are unhealthy`);
  });
}

async function ask(operator: StoreOperator): Promise<MemberStatus | StoreError> {
  try {
    return await operator.status();
  } catch (error) {
    if (error instanceof StoreError) return error;
    throw error;
  }
}

function rowOf(endpoint: string, response: MemberStatus | StoreError): string[] {
  if (response instanceof StoreError) return [endpoint, ...Array<string>(9).fill('-'), response.message];
  return [
    endpoint,
    idOf({ id: response.memberId }),
    response.version,
    formatBytes(response.size),
    String(response.leader === response.memberId),
    String(response.isLearner),
    String(response.term),
    String(response.raftIndex),
    String(response.appliedIndex),
    String(response.revision),
    response.errors.join('; ').trim() || '-',
  ];
}
