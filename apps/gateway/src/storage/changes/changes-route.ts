import { badRequest, genericServerResponse, isObject } from '#machinery';
import { type PathRoute } from '../../core/request/path-route';
import { type ApiRequest } from '../../core/request/api-request';
import { jsonResult } from '../../core/request/api-result';
import { guard } from '../object-storage';
import { type ChangeLog } from './change-log';

const path = '/nestor/v1/changes';
const maxIds = 1000;

/**
 * `POST {"acknowledged": ["<id>", …]}` removes these changes, and answers `{"items": […]}` with the next ones. RBAC decides who may call it.
 */
export function changesRoute(log: ChangeLog): PathRoute {
  return async (request) => {
    if (request.path !== path) return undefined;
    if (request.method !== 'POST') throw genericServerResponse(405);
    await guard(log.acknowledge(await acknowledgedBy(request)));
    return jsonResult(200, { items: await guard(log.pending()) });
  };
}

async function acknowledgedBy({ body }: ApiRequest): Promise<readonly string[]> {
  const { acknowledged } = await readObject(body);
  const isValid = (id: unknown): id is string => typeof id === 'string' && /^[\w-]{1,64}$/.test(id);
  if (!Array.isArray(acknowledged) || acknowledged.length > maxIds || !acknowledged.every(isValid)) {
    throw badRequest('acknowledged must be a list of the ids of changes');
  }
  return acknowledged;
}

async function readObject(body: ApiRequest['body']): Promise<Readonly<Record<string, unknown>>> {
  let value: unknown = body.value;
  if (value === undefined) {
    const text = (await body.bytes())?.toString('utf8') ?? '';
    try {
      value = JSON.parse(text);
    } catch {
      throw badRequest('the body is not JSON');
    }
  }
  return isObject(value) ? value : {};
}
