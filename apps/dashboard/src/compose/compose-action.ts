import { badRequest, isObject, isValidLabelValue } from '#machinery';

export type ActionTarget = Record<'namespace' | 'project' | 'action', string>;

interface PlanOptions {
  readonly dryRun: boolean;
  readonly planDigest: string | undefined;
}

export type ComposeAction =
  | ({ readonly action: 'restart'; readonly services: string[] } & PlanOptions)
  | ({ readonly action: 'rollback'; readonly release: number; readonly jobs: boolean } & PlanOptions)
  | ({
      readonly action: 'set-variable';
      readonly service: string;
      readonly name: string;
      /** Null removes the variable. */
      readonly value: string | null;
    } & PlanOptions)
  | { readonly action: 'cancel'; readonly release: string; readonly rollback: boolean };

type Body = Readonly<Record<string, unknown>>;

const planFields = ['dryRun', 'planDigest'];

/** @throws BadRequest, whose message repeats nothing of the body, because the value of a variable may be a password */
export function parseAction({ namespace, project, action }: ActionTarget, body: unknown): ComposeAction {
  if ([namespace, project].some((name) => name === '' || isValidLabelValue(name).length > 0))
    throw badRequest('the name of the namespace or project is invalid');
  if (!isObject(body)) throw badRequest('the body must be an object');
  switch (action) {
    case 'restart':
      return parseRestart(body);
    case 'rollback':
      return parseRollback(body);
    case 'set-variable':
      return parseSetVariable(body);
    case 'cancel':
      return parseCancel(body);
    default:
      throw badRequest('the action must be restart, rollback, set-variable or cancel');
  }
}

function parseRestart(body: Body): ComposeAction {
  allowOnly(body, [...planFields, 'service']);
  const { service = '' } = body;
  if (typeof service !== 'string') throw badRequest('service must be a string');
  return { action: 'restart', services: service ? [service] : [], ...parsePlanOptions(body) };
}

function parseRollback(body: Body): ComposeAction {
  allowOnly(body, [...planFields, 'release', 'jobs']);
  const { release, jobs = true } = body;
  if (typeof release !== 'number' || !Number.isInteger(release))
    throw badRequest('a rollback needs the number release');
  if (typeof jobs !== 'boolean') throw badRequest('jobs must be a boolean');
  return { action: 'rollback', release, jobs, ...parsePlanOptions(body) };
}

function parseSetVariable(body: Body): ComposeAction {
  allowOnly(body, [...planFields, 'service', 'name', 'value']);
  const { service, name, value } = body;
  if (!isFilled(service) || !isFilled(name)) throw badRequest('service and name must be strings that are not empty');
  if (typeof value !== 'string' && value !== null)
    throw badRequest('value must be a string, or null to remove the variable');
  // The engine's message would repeat the name, and with it the value of a pasted NAME=value.
  if (name.includes('=')) throw badRequest('the name of a variable cannot contain "="; the value has its own field');
  return { action: 'set-variable', service, name, value, ...parsePlanOptions(body) };
}

function parseCancel(body: Body): ComposeAction {
  allowOnly(body, ['release', 'rollback']);
  const { release, rollback = true } = body;
  // Without a name, the engine would also cancel releases that the user has not seen.
  if (!isFilled(release)) throw badRequest('release must be the name of the Release to cancel');
  if (typeof rollback !== 'boolean') throw badRequest('rollback must be a boolean');
  return { action: 'cancel', release, rollback };
}

function parsePlanOptions({ dryRun = false, planDigest }: Body): PlanOptions {
  if (typeof dryRun !== 'boolean') throw badRequest('dryRun must be a boolean');
  if (planDigest !== undefined && typeof planDigest !== 'string') throw badRequest('planDigest must be a string');
  return { dryRun, planDigest };
}

function allowOnly(body: Body, fields: readonly string[]): void {
  if (Object.keys(body).some((key) => !fields.includes(key))) throw badRequest(`the fields are ${fields.join(', ')}`);
}

function isFilled(value: unknown): value is string {
  return typeof value === 'string' && value !== '';
}
