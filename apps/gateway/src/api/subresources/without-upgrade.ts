import { Injectable } from '@nestjs/common';
import { badRequest } from '#machinery';
import { ResourceTable } from '../../core/resources/resource-table';
import { NodeConnection } from '../../extensions/proxy/node-connection';
import { Reader } from '../../storage/registry/reader';
import { type SubresourceHandler } from '../subresource-handler';
import { targetContainer, targetPod } from './pod-target';

/**
 * Handles `exec`, `attach` and `portforward` requests without an upgrade. It reports other errors first, then that an
 * upgrade is required. Upgrade requests never reach this handler.
 */
@Injectable()
export class WithoutUpgradeHandler implements SubresourceHandler {
  constructor(
    private readonly table: ResourceTable,
    private readonly reader: Reader,
    private readonly nodes: NodeConnection,
  ) {}

  readonly get: SubresourceHandler['get'] = async (request, info) => {
    const pod = await targetPod(this.table, this.reader, info);
    if (info.subresource !== 'portforward') targetContainer(pod, request.query.get('container') ?? '');
    this.nodes.agentOf(pod);
    throw badRequest('Upgrade request required');
  };
  readonly create = this.get;
}
