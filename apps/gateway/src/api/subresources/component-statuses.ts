import { Injectable } from '@nestjs/common';
import { type ComponentStatus, resources } from '#api';
import { ApiError, notFound } from '#machinery';
import { versioned } from '../../core/cache/versioned-object';
import { type ApiRequest } from '../../core/request/api-request';
import { type ApiResult } from '../../core/request/api-result';
import { type RequestInfo } from '../../core/request/request-info';
import { ResourceTable } from '../../core/resources/resource-table';
import { type ServedResource } from '../../core/resources/served-resource';
import { Reader } from '../../storage/registry/reader';
import { parseSelection } from '../../storage/registry/selection';
import { type SubresourceHandler } from '../subresource-handler';

const storeName = 'etcd-0';

/**
 * The deprecated `componentstatuses`, with the health of the store under upstream's name for it. Scheduler and controllers
 * are not listed: the gateway cannot connect to them.
 */
@Injectable()
export class ComponentStatusHandler implements SubresourceHandler {
  constructor(
    private readonly table: ResourceTable,
    private readonly reader: Reader,
  ) {}

  async get(_request: ApiRequest, { name }: RequestInfo, resource: ServedResource): Promise<ApiResult> {
    if (name !== storeName) throw notFound(resource.groupResource, name);
    return { type: 'object', status: 200, object: await this.ofStore(), resource };
  }

  async list({ query }: ApiRequest, _info: RequestInfo, resource: ServedResource): Promise<ApiResult> {
    const selection = parseSelection(resource, query.get('labelSelector') ?? '', query.get('fieldSelector') ?? '');
    const status = await this.ofStore();
    const items = selection.matches(status) ? [versioned(storeName, status, 0)] : [];
    return { type: 'list', resource, metadata: { resourceVersion: '' }, items };
  }

  private async ofStore(): Promise<ComponentStatus> {
    const health = await this.reader.find(this.table.require(resources.namespaces), '', 'default').then(
      () => ({ status: 'True', message: 'ok' }),
      (error: unknown) => {
        if (error instanceof ApiError) return { status: 'False', message: error.message };
        throw error;
      },
    );
    const conditions = [{ type: 'Healthy', ...health }];
    return { kind: 'ComponentStatus', apiVersion: 'v1', metadata: { name: storeName }, conditions };
  }
}
