import { resources } from '#api';
import { type ApiRequest } from '../../core/request/api-request';
import { type RawResult } from '../../core/request/api-result';
import { type ResourceTable } from '../../core/resources/resource-table';
import { openApiRoute } from './openapi';

const table = { definitions: [resources.deployments], all: [] } as unknown as ResourceTable;
const none = { read: async () => [] };
const route = openApiRoute(table, { handle: () => undefined, openApiV2: none, openApiV3: none } as never);

describe('media types of OpenAPI documents', () => {
  const v2 = 'application/com.github.proto-openapi.spec.v2';

  it.each([
    ['/openapi/v2', undefined, 200, 'application/json'],
    ['/openapi/v2', 'text/html, */*;q=0.1', 200, 'application/json'],
    ['/openapi/v2', `${v2}@v1.0+protobuf`, 200, `${v2}.v1.0+protobuf`],
    ['/openapi/v2', `${v2}.v1.0+protobuf`, 200, `${v2}.v1.0+protobuf`],
    ['/openapi/v2', `application/json;q=0.5, ${v2}@v1.0+protobuf`, 200, `${v2}.v1.0+protobuf`],
    ['/openapi/v2', 'application/vnd.kubernetes.protobuf', 406, undefined],
    ['/openapi/v3/apis/apps/v1', 'application/*', 200, 'application/json'],
    ['/openapi/v3/apis/apps/v1', 'application/yaml', 406, undefined],
    ['/openapi/v3', 'application/yaml', 200, 'text/plain; charset=utf-8'],
  ])('answers %s with Accept %s', async (path, accept, status, contentType) => {
    const request = { method: 'GET', path, header: () => accept } as unknown as ApiRequest;
    const response = await route(request);
    expect(response).toMatchObject({ type: 'raw', status });
    expect((response as RawResult).headers['content-type']).toBe(contentType);
  });
});

describe('conditional requests for OpenAPI documents', () => {
  const get = async (path: string, ifNoneMatch?: string): Promise<RawResult> => {
    const header = (name: string) => (name === 'if-none-match' ? ifNoneMatch : undefined);
    return (await route({ method: 'GET', path, header } as unknown as ApiRequest)) as RawResult;
  };

  it.each(['/openapi/v2', '/openapi/v3', '/openapi/v3/apis/apps/v1'])('%s has an entity tag', async (path) => {
    const { headers } = await get(path);
    const etag = headers['etag'] ?? '';
    expect(etag).toMatch(/^"[0-9A-F]{128}"$/);
    for (const known of [etag, `W/${etag}`, `"old", ${etag}`, '*']) {
      expect(await get(path, known)).toMatchObject({ status: 304, headers: { etag }, body: Buffer.alloc(0) });
    }
    expect(await get(path, '"old"')).toMatchObject({ status: 200 });
  });
});
