import { type ComponentStatus, resources } from '#api';
import { ApiError, notFound } from '#machinery';
import { type SubresourceHandler } from '../subresource-handler';
import { versioned } from '../../core/cache/versioned-object';
import { parseSelection } from '../../storage/registry/selection';
import { type SubresourceDependencies } from './subresource-list';

const storeName = 'etcd-0';

/**
 * The deprecated `componentstatuses`, with the health of the store under upstream's name for it. Scheduler and controllers
 * are not listed: the gateway cannot connect to them.
 */
export function componentStatusHandler({ table, reader }: SubresourceDependencies): SubresourceHandler {
  const ofStore = async (): Promise<ComponentStatus> => {
    const health = await reader.find(table.require(resources.namespaces), '', 'default').then(
      () => ({ status: 'True', message: 'ok' }),
      (error: unknown) => {
        if (error instanceof ApiError) return { status: 'False', message: error.message };
        throw error;
      },
    );
    const conditions = [{ type: 'Healthy', ...health }];
    return { kind: 'ComponentStatus', apiVersion: 'v1', metadata: { name: storeName }, conditions };
  };
  return {
    async get(_request, { name }, resource) {
      if (name !== storeName) throw notFound(resource.groupResource, name);
      return { type: 'object', status: 200, object: await ofStore(), resource };
    },
    async list({ query }, _info, resource) {
      const selection = parseSelection(resource, query.get('labelSelector') ?? '', query.get('fieldSelector') ?? '');
      const status = await ofStore();
      const items = selection.matches(status) ? [versioned(storeName, status, 0)] : [];
      return { type: 'list', resource, metadata: { resourceVersion: '' }, items };
    },
  };
}
