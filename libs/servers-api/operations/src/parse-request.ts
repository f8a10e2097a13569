import type { core, ZodMiniType } from 'zod/mini';
import { getOrCreate, UserError } from '#machinery';
import { type OperationContract } from './operation';

const builtSchemas = new Map<OperationContract, ZodMiniType>();

/**
 * Validates the body of a request, and returns it with its unknown fields. The first call for an operation with a schema loads zod.
 * @throws UserError that names the first invalid field. It does not quote the field's value, which may be a secret
 */
export async function parseRequest(operation: OperationContract, body: unknown): Promise<unknown> {
  const { buildSchema } = operation.request;
  if (buildSchema === undefined) return body;
  const { schemas } = await import('./schemas.js');
  const schema = getOrCreate(builtSchemas, operation, () => buildSchema(schemas));
  const result = schema.safeParse(body);
  if (result.success) return result.data;
  const issue = result.error.issues[0]!;
  throw new UserError(
    `invalid request ${operation.path}: ${issue.path.join('.') || 'the body'} ${describeRule(issue)}`,
  );
}

/** zod/mini has no messages of its own. */
function describeRule(issue: core.$ZodIssue): string {
  if (issue.code === 'invalid_key') return `is an invalid key: it ${describeRule(issue.issues[0]!)}`;
  if (issue.code === 'invalid_type')
    return `must be of type ${issue.expected === 'record' ? 'object' : issue.expected}`;
  return issue.message;
}
