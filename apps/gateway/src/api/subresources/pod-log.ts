import { Injectable } from '@nestjs/common';
import { type FieldError, badRequest, field, goQuote, invalid } from '#machinery';
import { type ApiRequest } from '../../core/request/api-request';
import { type ApiResult } from '../../core/request/api-result';
import { isTrue, type RequestInfo } from '../../core/request/request-info';
import { ResourceTable } from '../../core/resources/resource-table';
import { NodeConnection, refusalOf } from '../../extensions/proxy/node-connection';
import { Reader } from '../../storage/registry/reader';
import { type SubresourceHandler } from '../subresource-handler';
import { targetContainer, targetPod } from './pod-target';

/** Options that are forwarded to the agent unchanged. */
const numbers = ['sinceSeconds', 'tailLines', 'limitBytes'] as const;
const switches = ['follow', 'previous', 'timestamps'] as const;

/** Serves `pods/log`: streams a container's log from its node. */
@Injectable()
export class LogHandler implements SubresourceHandler {
  constructor(
    private readonly table: ResourceTable,
    private readonly reader: Reader,
    private readonly nodes: NodeConnection,
  ) {}

  async get(request: ApiRequest, info: RequestInfo): Promise<ApiResult> {
    const { query } = request;
    const pod = await targetPod(this.table, this.reader, info);
    const options = logOptions(query, info.name);
    const container = targetContainer(pod, query.get('container') ?? '');
    const agent = this.nodes.agentOf(pod);
    const path = `/containerLogs/${info.namespace}/${info.name}/${container}?${options.toString()}`;
    const response = await this.nodes.get(agent, path, request.signal);
    if (response.statusCode !== 200) throw await refusalOf(response);
    return { type: 'stream', status: 200, headers: { 'content-type': 'text/plain' }, body: response };
  }
}

function logOptions(query: URLSearchParams, name: string): URLSearchParams {
  const options = new URLSearchParams();
  const errors: FieldError[] = [];
  for (const key of numbers) {
    const text = query.get(key);
    if (text === null || text === '') continue;
    if (!/^-?\d+$/.test(text)) throw badRequest(`strconv.ParseInt: parsing ${goQuote(text)}: invalid syntax`);
    const least = key === 'tailLines' ? 0 : 1;
    if (Number(text) < least) {
      errors.push(field.invalid(key, Number(text), `must be greater than ${least === 0 ? 'or equal to ' : ''}0`));
    }
    options.set(key, text);
  }
  for (const key of switches) if (isTrue(query.get(key))) options.set(key, 'true');
  const sinceTime = query.get('sinceTime');
  if (sinceTime !== null && sinceTime !== '') {
    if (options.has('sinceSeconds')) {
      errors.push(field.forbidden('', 'at most one of `sinceTime` or `sinceSeconds` may be specified'));
    }
    options.set('sinceTime', sinceTime);
  }
  if (errors.length > 0) throw invalid({ group: '', kind: 'PodLogOptions' }, name, errors);
  return options;
}
