import { type UserInfo } from '#kinds';
import { badRequest, isObject, tryParseJson } from '#machinery';
import { type ApiRequest } from '../../core/request/api-request';

// Components, nodes and subscribers request their credentials at the same path.

export const nodePrefix = 'system:node:';
const longestBody = 64 << 10;

export function isNode({ name, groups }: UserInfo): boolean {
  return name.startsWith(nodePrefix) && groups.includes('system:nodes');
}

/** @throws BadRequest */
export async function readCredentialsRequest({
  body,
}: ApiRequest): Promise<{ publicKey: string } & Record<string, unknown>> {
  const bytes = await body.bytes();
  if (bytes === undefined || bytes.length > longestBody) throw badRequest('send {"publicKey": "U…"}');
  const value = tryParseJson(bytes.toString('utf8'));
  if (value === undefined) throw badRequest('the body is not JSON');
  if (!isObject(value) || typeof value['publicKey'] !== 'string') throw badRequest('publicKey: Required value');
  return { ...value, publicKey: value['publicKey'] };
}
